package groups

import (
	"slices"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// A member's commit that is lower than the previous one does not prove that messages are read again: a delayed commit
// overwrites a newer one, and changes no consumer's position. The partition's next regular commit decides. If it is still
// below the offset before the rewind, a member is consuming those messages again. Otherwise, it may never have gone back.

// A client queues commits while its coordinator does not respond, and may then send the newest one first. The others
// follow within burstGap of each other, and advance as a replay does. No queue takes longer than maxBurst to drain.
// Both are in milliseconds.
const (
	burstGap = 1000
	maxBurst = 10_000
)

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

// Rewind is the change of one partition's offset in an OffsetsRewound event.
type Rewind struct {
	Topic     string
	Partition int32
	// From is the offset before the event, and To the offset after the partition's first change.
	From, To int64
}

// Rewinds returns the first change of up to 256 partitions of an OffsetsRewound event, and whether those are all. An event from a
// peer or from the store of a release before 0.5.0 has only its first partition.
func (e *OffsetEvent) Rewinds() (list []Rewind, isComplete bool) {
	if e.rewound == nil {
		return []Rewind{{e.Topic, e.Partition, e.From, e.To}}, e.Changes == e.Repeats
	}
	for _, r := range e.rewound.list {
		list = append(list, Rewind{r.topic, r.partition, r.from, r.to})
	}
	return list, len(list) < maxOpenRewinds
}

// addRewind records a change that Changes already counts. An event of one partition needs no list.
func (e *OffsetEvent) addRewind(r openRewind) {
	isFirstPartition, wasLost := r.topic == e.Topic && r.partition == e.Partition, e.Changes > e.Repeats+1
	switch isSame := func(old openRewind) bool { return old.topic == r.topic && old.partition == r.partition }; {
	case isFirstPartition || e.rewound == nil && wasLost:
	case e.rewound == nil:
		e.rewound = &openRewinds{[]openRewind{{e.Topic, e.Partition, e.From, e.To}, r}}
	case len(e.rewound.list) < maxOpenRewinds && !slices.ContainsFunc(e.rewound.list, isSame):
		e.rewound = &openRewinds{append(slices.Clip(e.rewound.list), r)}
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

// settleRewinds judges the open rewinds of a partition whose committed offset has advanced from old to c.
func (s *Shard) settleRewinds(g *group, t *topicOffsets, partition int32, old, c committed) {
	events, changed, offset := s.offsetEvents[g.id], false, c.offset
	for i := range events {
		e := &events[i]
		mayBeQueued := e.Kind == OffsetsRewound && c.commitTimestamp-old.commitTimestamp < burstGap && c.since-e.Last < maxBurst
		isSettled := func(r openRewind) bool {
			return r.partition == partition && r.topic == t.name.Value() && (offset >= r.from || !mayBeQueued)
		}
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

// restoreRewind reports whether a commit in an empty group returns a partition to its offset before a rewind. Such a reset
// skips only messages that were consumed before, so it shortens the rewind instead of being an event.
func (s *Shard) restoreRewind(g *group, t *topicOffsets, partition int32, old, c committed) bool {
	events := s.offsetEvents[g.id]
	for i := range slices.Backward(events) {
		e := &events[i]
		r, isRewound := e.rewindOf(t.name.Value(), partition)
		// After a commit in the empty group other than the rewind, this one may come from a consumer that does not join.
		isReset := old.commitTimestamp <= g.emptySince() || old.offset == r.to
		if isRewound && isReset && c.offset == r.from && old.offset >= r.to {
			e.Unconfirmed = min(e.Distance, e.Unconfirmed+r.from-old.offset)
			s.setOffsetEvents(g.id, events)
			return true
		}
	}
	return false
}

// rewindOf returns a partition's first change, if the event rewound it.
func (e *OffsetEvent) rewindOf(topic string, partition int32) (_ openRewind, found bool) {
	if e.Kind != OffsetsRewound || e.rewound == nil {
		return openRewind{e.Topic, e.Partition, e.From, e.To}, e.Kind == OffsetsRewound && e.Topic == topic && e.Partition == partition
	}
	for _, r := range e.rewound.list {
		if r.topic == topic && r.partition == partition {
			return r, true
		}
	}
	return openRewind{}, false
}

// appendRewinds appends the fields that only a rewind by a member or of several partitions has to the row of a group's events. It
// appends nothing if there is no such rewind.
func appendRewinds(row []byte, events []OffsetEvent) []byte {
	hasLists := slices.ContainsFunc(events, func(e OffsetEvent) bool { return e.rewound != nil })
	if !hasLists && !slices.ContainsFunc(events, func(e OffsetEvent) bool { return e.FromSince != 0 || e.Unconfirmed != 0 }) {
		return row
	}
	for i := range events {
		e := &events[i]
		row = e.open.append(wire.AppendVarlong(wire.AppendVarlong(row, e.FromSince), e.Unconfirmed))
	}
	for i := 0; hasLists && i < len(events); i++ {
		row = events[i].rewound.append(row)
	}
	return row
}

// append appends the list, which may be nil.
func (l *openRewinds) append(row []byte) []byte {
	if l == nil {
		return wire.AppendUvarint(row, 0)
	}
	row = wire.AppendUvarint(row, uint32(len(l.list)))
	for _, r := range l.list {
		row = wire.AppendVarlong(appendText(row, r.topic), int64(r.partition))
		row = wire.AppendVarlong(wire.AppendVarlong(row, r.from), r.to)
	}
	return row
}

func readRewinds(r *wire.Reader, events []OffsetEvent) {
	for i := 0; i < len(events) && r.Len() > 0; i++ {
		events[i].FromSince, events[i].Unconfirmed = r.Varlong(), r.Varlong()
		events[i].open = readRewindList(r)
	}
	for i := 0; i < len(events) && r.Len() > 0; i++ {
		events[i].rewound = readRewindList(r)
	}
}

func readRewindList(r *wire.Reader) *openRewinds {
	var list []openRewind
	for n := r.Uvarint(); n > 0 && r.OK(); n-- {
		list = append(list, openRewind{readText(r), int32(r.Varlong()), r.Varlong(), r.Varlong()})
	}
	if list == nil {
		return nil
	}
	return &openRewinds{list}
}
