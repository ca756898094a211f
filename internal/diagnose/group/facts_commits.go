package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"slices"
)

// activeCommits is how recently a group without members must have committed to count as running. Flink commits only at
// checkpoints.
const activeCommits = 10 * minute

// setAsidePending leaves only the offsets that are in effect in d.offsets.
func (d *diagnosis) setAsidePending() {
	d.offsets = slices.DeleteFunc(d.offsets, func(o groups.CommittedOffset) bool {
		if o.ProducerID >= 0 {
			d.pending = append(d.pending, o)
		}
		return o.ProducerID >= 0 || o.Offset < 0 // a negative offset is a placeholder for no offset
	})
}

func (d *diagnosis) lastCommit() (at int64) {
	for i := range d.offsets {
		at = max(at, d.offsets[i].CommitTimestamp)
	}
	return at
}

// unchangedFor returns how long before time at the committed offset last changed, given when it was first seen with its
// value. That is only a lower bound unless every commit record up to then was read.
func (d *diagnosis) unchangedFor(firstSeen, at int64) measure.Value {
	hasRecords := !d.Polled && d.Type != groups.Share
	if hasRecords && firstSeen-d.clockBehind > d.completeSince {
		return measure.Exact(at - firstSeen)
	}
	return measure.AtLeast(at - firstSeen)
}

// sinceProgress returns the time since the group committed a new offset in any partition. It is unknown without offsets.
func (d *diagnosis) sinceProgress() measure.Value {
	var last int64
	for i := range d.offsets {
		last = max(last, d.offsets[i].UnchangedSince)
	}
	if last == 0 {
		return measure.Value{}
	}
	return d.unchangedFor(last+d.clockBehind, d.Now)
}

// commitsWithoutMembers reports whether a group that has never had members has committed recently.
func (d *diagnosis) commitsWithoutMembers() bool {
	return d.isSimple() && len(d.offsets) > 0 && d.Now-d.lastCommit() <= activeCommits
}

// uncommittedState returns what the lag tracker knows about a partition without a committed offset, or nil.
func (d *diagnosis) uncommittedState(p lag.Partition) *lag.Uncommitted {
	i, found := slices.BinarySearchFunc(d.uncommitted, p, func(u lag.Uncommitted, p lag.Partition) int { return u.Compare(p) })
	if !found {
		return nil
	}
	return &d.uncommitted[i]
}

// commitOf returns the zero value for a partition without a committed offset.
func (d *diagnosis) commitOf(p lag.Partition) groups.CommittedOffset {
	i, found := slices.BinarySearchFunc(d.offsets, p, func(o groups.CommittedOffset, p lag.Partition) int {
		return lag.Partition{Topic: o.Topic, Number: o.Partition}.Compare(p)
	})
	if !found {
		return groups.CommittedOffset{}
	}
	return d.offsets[i]
}

// progress returns the partitions that the group consumes. Without lag, they have only their committed offsets.
func (d *diagnosis) progress() (all []*lag.PartitionLag) {
	if d.lag != nil {
		return slices.Collect(d.lagging)
	}
	for _, o := range d.offsets {
		if d.subscribes(o.Topic) {
			all = append(all, &lag.PartitionLag{
				Topic: o.Topic, Number: o.Partition, Committed: o.Offset, CommittedAt: o.UnchangedSince + d.clockBehind,
			})
		}
	}
	return all
}

// lastCommitOf returns the time of the last commit in a member's partitions, even of an unchanged offset, or 0.
func (d *diagnosis) lastCommitOf(m *groups.Member) (last int64) {
	d.eachAssigned(m, func(p lag.Partition, _ *lag.PartitionLag) {
		if at := d.commitOf(p).CommitTimestamp; at != 0 {
			last = max(last, at+d.clockBehind)
		}
	})
	return last
}

// omitsPartitions reports whether the lag of a group without members omits partitions, because they have no committed offset.
func (d *diagnosis) omitsPartitions() bool { return d.lag.Omitted(d.Topics, d.Group.Group) > 0 }
