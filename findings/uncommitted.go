package findings

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/rebalance"
)

// firstCommitAfter is how long members may own partitions without any commit before that is reported. Most clients commit
// every 5 s.
const firstCommitAfter = 30 * second

// uncommittedState returns what the lag tracker knows about a partition without a committed offset, or nil.
func (d *diagnosis) uncommittedState(p lag.Partition) *lag.Uncommitted {
	i, found := slices.BinarySearchFunc(d.uncommitted, p, func(u lag.Uncommitted, p lag.Partition) int { return u.Compare(p) })
	if !found {
		return nil
	}
	return &d.uncommitted[i]
}

// unmeasured returns the assigned partitions whose lag is unknown because they have no committed offset. An empty
// partition has no lag.
func (d *diagnosis) unmeasured() (found partitions) {
	for _, m := range d.Members {
		d.eachAssigned(m, func(partition lag.Partition, p *lag.PartitionLag) {
			if p != nil {
				return
			}
			if u := d.uncommittedState(partition); u == nil || u.Messages != 0 {
				found.add(partition.Topic, partition.Number)
			}
		})
	}
	return found.sorted()
}

// checkFirstCommit reports assigned partitions that still have no committed offset. That is a warning only if their owners
// have certainly been sent a message, because some clients commit nothing until then.
func (d *diagnosis) checkFirstCommit() {
	if !d.IsConsumerGroup() || len(d.offsets) > 0 && len(d.uncommitted) == 0 {
		return
	}
	var delivered, backlogged partitions
	var deliveredAt, messages int64
	inDoubt := false
	for _, m := range d.Members {
		busy := d.worksOffBacklog(m)
		d.eachAssigned(m, func(partition lag.Partition, _ *lag.PartitionLag) {
			switch u := d.uncommittedState(partition); {
			case u == nil || u.Messages < 0:
				inDoubt = true
			case u.Committed || u.Messages == 0 || !d.isUnexplained(partition):
			case u.DeliveredAt > 0 && u.At-u.DeliveredAt >= stallWarning && !busy:
				delivered.add(u.Topic, u.Number)
				deliveredAt = max(deliveredAt, u.DeliveredAt)
			default:
				backlogged.add(u.Topic, u.Number)
				messages += u.Messages
			}
		})
	}
	if delivered != nil {
		ids, owners := describeMembers(d.owners(delivered.sorted()))
		d.add(Finding{Kind: neverCommitted, Severity: Warning, Partitions: delivered, Members: ids, Since: deliveredAt},
			sentence.ReceivedWithoutCommit(d.ID, delivered, d.uncommitted[0].At-deliveredAt, owners, len(d.offsets) > 0))
		return
	}
	since := d.stableSince()
	switch {
	case since == 0 || d.now-since < firstCommitAfter:
	case backlogged != nil:
		d.add(Finding{Kind: neverCommitted, Severity: Info, Partitions: backlogged.sorted(), Since: since},
			sentence.BacklogWithoutCommit(d.ID, backlogged, messages, d.now-since))
	case len(d.offsets) > 0 || d.has(crashLoop, partitionsOffline, notSubscribed, topicDeleted):
	case inDoubt:
		d.add(Finding{Kind: neverCommitted, Severity: Info, Since: since}, sentence.NeverCommitted(d.ID, d.now-since))
	case slices.ContainsFunc(d.Members, func(m *groups.Member) bool { return countPartitions(m.Assigned) > 0 }):
		d.add(Finding{Kind: neverCommitted, Severity: Info, Since: since}, sentence.NothingToConsume(d.ID, d.SubscribedTopics))
	}
}

// worksOffBacklog reports whether a member is advancing through a backlog, which can keep it from its other partitions.
func (d *diagnosis) worksOffBacklog(m *groups.Member) (found bool) {
	d.eachAssigned(m, func(_ lag.Partition, p *lag.PartitionLag) {
		found = found || p != nil && p.State > lag.KeepsUp && p.State != lag.Stalled
	})
	return found
}

// stableSince returns when the group's last rebalance completed, or 0 if that is unknown or it has not completed.
func (d *diagnosis) stableSince() int64 {
	if len(d.rebalances) == 0 {
		return 0
	}
	return d.rebalances[0].CompletedAt
}

// checkResets reports partitions whose new owner found no committed offset, and therefore applied auto.offset.reset.
func (d *diagnosis) checkResets() {
	for _, first := range []bool{false, true} {
		f := Finding{Kind: offsetResetApplied, Severity: Info, Background: true}
		var affected partitions
		var total lag.Reset
		for i := range d.uncommitted {
			u := &d.uncommitted[i]
			r := &u.Reset
			if r.Count == 0 || r.First != first || u.At-r.At > eventWindow || first && d.restartedSince(r.At) {
				continue
			}
			affected.add(u.Topic, u.Number)
			total.Count, total.Messages, f.Since = max(total.Count, r.Count), total.Messages+r.Messages, max(f.Since, r.At)
			if u.DeliveredAt > 0 && r.At-u.DeliveredAt >= normalRebalance {
				f.Severity, f.Background = Warning, false
			}
		}
		if f.Partitions = affected; affected != nil {
			d.add(f, sentence.OffsetResetApplied(d.ID, affected, total.Count, total.Messages, first))
			return
		}
	}
}

// restartedSince reports whether a member has left the group since the given time. Its successor resumed at a committed
// offset, so how the group first started no longer explains what its members receive.
func (d *diagnosis) restartedSince(at int64) bool {
	return slices.ContainsFunc(d.rebalances, func(r *rebalance.Rebalance) bool {
		return r.StartedAt > at && slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.Left })
	})
}
