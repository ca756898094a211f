package rebalance

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// A broker that falls behind replicates a log that its leader may have compacted in the meantime. Its sidecar then sees
// only the last record of each key, and misses epochs. This file detects that from the gaps in the offsets.

// gap is a range of offsets that compaction has removed. The gap is persisted, because a restart must not make a
// compacted log look complete.
type gap struct {
	// Until is the timestamp of the first record after the gap, in Unix milliseconds, or 0 until that record
	// is read.
	Until int64 `cbor:"Until"`
	// Initial is set if the gap was found while the partition was first loaded. Such a gap hides no epoch that follows
	// a known epoch, because compaction would have removed the record of the known epoch too.
	Initial bool `cbor:"Initial,omitempty"`
	// End is the offset of the first record after the gap.
	End kafka.Offset `cbor:"End"`
	// Filled is the time since which rebalances have been copied from a peer, or nil if no peer has filled the gap.
	Filled *int64 `cbor:"Filled,omitempty"`
	stored bool   // TakeRows has yielded it
}

// SetFollowing records whether the partition's first load is over. Only later gaps count as missed records.
func (p *Partition) SetFollowing(following bool) { p.following = following }

// SkipTo records that the records before the given offset were consumed earlier, so their absence is not a gap.
func (p *Partition) SkipTo(offset kafka.Offset) { p.next = max(p.next, offset) }

// missedSince reports whether compaction removed unread records that were written after the given time, in Unix
// milliseconds. The records may belong to any group.
func (p *Partition) missedSince(time int64) bool {
	return p.gap != nil && !p.gap.Initial && p.gap.Until > time
}

// defaultRebalanceTimeout is Kafka's default rebalance timeout in milliseconds, which bounds how long before an epoch
// bump the events that led to it took place.
const defaultRebalanceTimeout = 300_000

// missedEpochs reports whether the records of epochs that precede op's epoch are missing. If so, it also returns the
// last epoch that was read, or 0 if the group was created or converted in the meantime.
//
// Consumer, share and streams groups store every epoch. A classic group skips a generation whenever a new rebalance
// starts before the leader has sent the assignment, so a skipped generation counts only together with a gap in the log.
func (p *Partition) missedEpochs(op *operation) (previous int32, missed bool) {
	before, after := op.before, op.after
	known, since := before != nil && before.Type == after.Type, op.timestamp-defaultRebalanceTimeout
	switch {
	case known && before.Hash != nil:
		if previous, since = before.Hash.Epoch, before.Hash.Timestamp; after.Epoch >= previous {
			return previous, after.Epoch > previous+1
		}
	case known && before.Classic != nil && before.Epoch > 0:
		if previous, since = before.Epoch, p.generationAt(before); after.Epoch >= previous {
			return previous, after.Epoch > previous+1 && p.missedSince(since)
		}
	}
	// A new group starts with epoch 1 or 2; see isFirst.
	return 0, after.Epoch > 2 && p.missedSince(since) && !p.mayBeRewritten(after)
}

// generationAt returns the start time of classic group g's generation in Unix milliseconds, or 0 if it is unknown.
func (p *Partition) generationAt(g *groups.Group) (at int64) {
	if t := p.e.groups[g.ID]; t != nil {
		at = t.ClassicAt
	}
	if g.Classic != nil && g.Classic.StateTimestamp > 0 {
		at = max(at, g.Classic.StateTimestamp+p.behind)
	}
	return at
}

// followsGap reports whether missed records may have held evidence for an epoch bump at the given time, such as the
// commits that date a pause. last is the group's previous rebalance, or nil.
func (p *Partition) followsGap(last *Rebalance, at int64) bool {
	if p.missedSince(at - defaultRebalanceTimeout) {
		return true
	}
	if last == nil {
		return false
	}
	inheritsPauses := last.AfterGap && last.Open() // an open rebalance passes its pauses on to the next one
	return p.missedSince(last.StartedAt) || last.RecordsMissing || inheritsPauses
}

// interrupt marks a group's open rebalance if records have been missed since it began. The next record of the group
// no longer proves when or how the rebalance ended.
func (p *Partition) interrupt(group string) {
	t := p.e.groups[group]
	if t == nil {
		return
	}
	if r := t.inProgress(); r != nil && !r.RecordsMissing && (p.missedSince(r.StartedAt) || p.shard.IsUnreadable(group)) {
		r = t.edit(r)
		r.RecordsMissing, r.Pauses, r.PausesKnown = true, nil, false
		p.e.advance(t)
	}
}

// restart replaces the group's baseline after missed epochs, so that the next epoch bump is not blamed for their
// changes.
func (x *extractor) restart() {
	t, after := x.track, x.op.after
	t.Converted, t.Share, t.ShareLeft = nil, nil, nil
	if after.Share != nil {
		t.Share = &shareState{after.Share.Initialized}
	}
	if after.Type == groups.Classic {
		t.ClassicAt = x.op.timestamp
	}
}
