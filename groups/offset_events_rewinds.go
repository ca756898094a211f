package groups

import (
	"slices"

	"github.com/kraftside/kraftside/internal/wire"
)

// A member's commit that is lower than the previous one does not prove that messages are read again: a delayed commit
// overwrites a newer one, and changes no consumer's position. The partition's next commit decides. If it is still below
// the offset before the rewind, a member is consuming those messages again. Otherwise, it may never have gone back.

// maxOpenRewinds limits the size of an event's row. Further rewinds are never confirmed.
const maxOpenRewinds = 256

// openRewind is a rewind or an invalidated offset that awaits its partition's next commit.
type openRewind struct {
	topic     string
	partition int32
	from, to  int64
}

// openRewinds is a non-empty list that is never modified, so that copies of an event can share it.
type openRewinds struct{ list []openRewind }

func (e *OffsetEvent) openRewinds() []openRewind {
	if e.open == nil {
		return nil
	}
	return e.open.list
}

func (e *OffsetEvent) setOpenRewinds(list []openRewind) {
	if e.open = nil; len(list) > 0 {
		e.open = &openRewinds{list}
	}
}

// Reread returns a lower bound on the messages that a rewind makes the group read again.
func (e *OffsetEvent) Reread() int64 { return e.Distance - e.Unconfirmed }

// Undone reports whether the next commit undid the rewind in each of the event's partitions.
func (e *OffsetEvent) Undone() bool { return e.Unconfirmed > 0 && e.Reread() == 0 && e.open == nil }

// MayFollow reports whether a rebalance can have caused the event, given its completion time or 0. A rebalance does not
// explain the rewind of an offset that was committed after it completed.
func (e *OffsetEvent) MayFollow(completedAt int64) bool {
	return completedAt == 0 || e.FromSince <= completedAt
}

// awaitConfirmation adds a member's rewind to the event's unconfirmed distance. Oscillation proves no count, and
// may continue with every commit, so its rewinds are not tracked.
func (e *OffsetEvent) awaitConfirmation(r openRewind) {
	e.Unconfirmed += r.from - r.to
	e.awaitNextCommit(r)
}

func (e *OffsetEvent) awaitNextCommit(r openRewind) {
	if open := e.openRewinds(); len(open) < maxOpenRewinds && !e.Oscillates() {
		e.setOpenRewinds(append(slices.Clip(open), r))
	}
}

// settleRewinds judges the open rewinds of a partition whose committed offset has advanced to the given offset.
func (s *Shard) settleRewinds(g *group, t *topicOffsets, partition int32, offset int64) {
	events, changed := s.offsetEvents[g.id], false
	for i := range events {
		e := &events[i]
		isSettled := func(r openRewind) bool { return r.partition == partition && r.topic == t.name.Value() }
		if !slices.ContainsFunc(e.openRewinds(), isSettled) {
			continue
		}
		for _, r := range e.openRewinds() {
			switch {
			case !isSettled(r):
			case e.Kind == OffsetsInvalidated:
				if e.Distance += max(0, offset-r.from); e.To < 0 && r.topic == e.Topic && r.partition == e.Partition {
					e.To = offset
				}
			case offset < r.from:
				e.Unconfirmed -= r.from - r.to
			}
		}
		e.setOpenRewinds(slices.DeleteFunc(slices.Clone(e.openRewinds()), isSettled))
		changed = true
	}
	if changed {
		s.setOffsetEvents(g.id, events)
	}
}

// appendRewinds appends the fields that only a member's rewind has to the row of a group's events. It appends nothing
// if there is no such rewind.
func appendRewinds(row []byte, events []OffsetEvent) []byte {
	if !slices.ContainsFunc(events, func(e OffsetEvent) bool { return e.FromSince != 0 || e.Unconfirmed != 0 }) {
		return row
	}
	for i := range events {
		e := &events[i]
		row = wire.AppendVarlong(wire.AppendVarlong(row, e.FromSince), e.Unconfirmed)
		row = wire.AppendUvarint(row, uint32(len(e.openRewinds())))
		for _, r := range e.openRewinds() {
			row = wire.AppendVarlong(appendText(row, r.topic), int64(r.partition))
			row = wire.AppendVarlong(wire.AppendVarlong(row, r.from), r.to)
		}
	}
	return row
}

func readRewinds(r *wire.Reader, events []OffsetEvent) {
	for i := 0; i < len(events) && r.Len() > 0; i++ {
		events[i].FromSince, events[i].Unconfirmed = r.Varlong(), r.Varlong()
		var open []openRewind
		for n := r.Uvarint(); n > 0 && r.OK(); n-- {
			open = append(open, openRewind{readText(r), int32(r.Varlong()), r.Varlong(), r.Varlong()})
		}
		events[i].setOpenRewinds(open)
	}
}
