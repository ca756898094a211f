package groups

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
)

// OffsetEventKind classifies an OffsetEvent.
type OffsetEventKind uint8

// These are the possible values of OffsetEvent.Kind. They are stored, so they must not be renumbered.
const (
	// OffsetsRewound means that a commit was lower than the offset that it replaced.
	OffsetsRewound OffsetEventKind = iota + 1
	// OffsetsAdvancedWhileEmpty means that the first commit after the last member had left was higher than the offset
	// that it replaced. This is the trace that a forward offset reset leaves. The event is retracted if offsets keep
	// advancing in the empty group. A return to the offset before a retained rewind is no event.
	OffsetsAdvancedWhileEmpty
	// OffsetsRemoved means that committed offsets expired or were deleted. Kafka writes the same records for both.
	OffsetsRemoved
	// OffsetsInvalidated means that a member replaced a committed offset with a negative one, so that auto.offset.reset
	// applied. KafkaJS does that when its offset is out of range. To is the first partition's next offset, or negative until
	// it has one, and Distance is the sum of the distances by which the next offsets exceeded the replaced ones.
	OffsetsInvalidated
)

// OffsetEvent is an irregular change of a group's committed offsets. It covers all changes of one kind that happen in
// the same epoch, each within five minutes of the previous change.
type OffsetEvent struct {
	Kind OffsetEventKind
	// First and Last are the timestamps of the first and last record, in Unix milliseconds.
	First, Last int64
	// RecordOffset is the offset of the first record in __consumer_offsets.
	RecordOffset kafka.Offset
	// Epoch is the group's epoch or generation, and HadMembers is whether it had members.
	Epoch      int32
	HadMembers bool
	// Topic, Partition, From and To describe the first change. To is -1 for a removal.
	Topic     string
	Partition int32
	From, To  int64
	// Changes counts all changes, and Repeats counts the changes of the first partition. Distance is the sum of the
	// distances that offsets moved, and is 0 for removals.
	Changes, Repeats, Distance int64
	// PolledFrom is 0 unless the event was found by polling. The first change then happened between PolledFrom and
	// First, and HadMembers and Epoch describe the group at one of those polls.
	PolledFrom int64
	// FromSince is when From was first committed, in Unix milliseconds. It is 0 unless a member rewound or
	// invalidated the offset.
	FromSince int64
	// Unconfirmed is the part of Distance that members rewound, and that no later commit shows them consuming again,
	// plus the part that a later reset has restored.
	Unconfirmed int64

	open    *openRewinds // nil if there are none
	rewound *openRewinds // see Rewinds
}

const (
	// offsetEventGap is the longest time, in milliseconds, between two changes of the same event. Members commit their
	// partitions at different times, and only once they have consumed something.
	offsetEventGap = 5 * 60_000
	// maxOffsetEvents is the number of events kept per group ID.
	maxOffsetEvents = 4
	// maxRemovedGroups is the number of removed groups per shard whose events are kept. Events outlive their group,
	// because the expiry of its offsets is what explains the behavior of the next group with that ID.
	maxRemovedGroups = 256
	// evictEvery is the number of group IDs with events that are added between two evictions. Evicting in batches keeps
	// the cost low when thousands of groups expire.
	evictEvery = 64
)

// Oscillates reports whether one partition was rewound so often that two consumers probably commit to it. Distance is
// then not a number of messages that are read again.
func (e *OffsetEvent) Oscillates() bool { return e.Kind == OffsetsRewound && e.Repeats >= 3 }

// rowOffsetEvents stores the events of a group ID, which is the row's key.
const rowOffsetEvents = RowShard + 1

// OffsetEvents returns a copy of the latest events of a group ID, oldest first. They include the events of earlier groups
// with that ID.
func (s *Shard) OffsetEvents(id string) []OffsetEvent { return slices.Clone(s.offsetEvents[id]) }

// FreezeOffsetEvents returns an immutable snapshot of the events of all group IDs, including removed groups. It is
// copied only if an event has changed since the previous call.
func (s *Shard) FreezeOffsetEvents() map[string][]OffsetEvent {
	if s.frozenEvents == nil && len(s.offsetEvents) > 0 {
		s.frozenEvents = make(map[string][]OffsetEvent, len(s.offsetEvents))
		for id := range s.offsetEvents {
			s.frozenEvents[id] = s.OffsetEvents(id)
		}
	}
	return s.frozenEvents
}

// replaceOffset stores the committed offset c of a partition, and records an event if the change is irregular. It
// returns the stored value.
func (s *Shard) replaceOffset(g *group, t *topicOffsets, partition int32, c committed) committed {
	old, existed := t.get(partition)
	hasBoth := existed && old.offset >= 0 && c.offset >= 0 // -1 means no offset
	switch {
	case !existed || !sameTopicID(old.detail, c.detail):
	case old.offset >= 0 && c.offset < 0 && g.hasMembers():
		s.recordOffsetEvent(g, OffsetsInvalidated, t, partition, old, c)
	case old.offset < 0 && c.offset >= 0:
		s.settleRewinds(g, t, partition, old, c)
	case !hasBoth:
	case c.offset == old.offset:
		c.since = old.since
	case c.offset < old.offset:
		s.recordOffsetEvent(g, OffsetsRewound, t, partition, old, c)
	default:
		if s.advanceOffset(g, t, partition, old, c); c.offset == old.offset+1 && !kafka.IsPolled(c.recordOffset) {
			c.singleSteps = old.singleSteps + 1
		}
	}
	t.put(partition, c)
	s.setOffsetsVersion(g, c.recordOffset)
	return c
}

// advanceOffset records what a commit that advances a partition's offset from old to c reveals.
func (s *Shard) advanceOffset(g *group, t *topicOffsets, partition int32, old, c committed) {
	s.settleRewinds(g, t, partition, old, c)
	if s.onAdvance != nil {
		s.onAdvance(Advance{g.id, t.name.Value(), partition, old.since, c.since, c.offset - old.offset})
	}
	switch {
	case g.emptySince() < 0, s.restoreRewind(g, t, partition, old, c):
	case old.commitTimestamp <= g.emptySince():
		s.recordOffsetEvent(g, OffsetsAdvancedWhileEmpty, t, partition, old, c)
	default: // a second advance, so a consumer assigns partitions manually
		s.retractJump(g)
	}
}

// retractJump removes the forward jump that was recorded since g became empty, if that is its latest event. It is
// called when the commits turn out to come from a consumer, and not from an offset reset.
func (s *Shard) retractJump(g *group) {
	events := s.offsetEvents[g.id]
	switch n := len(events) - 1; {
	case n < 0 || events[n].Kind != OffsetsAdvancedWhileEmpty || events[n].First < g.emptySince():
	case n == 0:
		s.dropOffsetEvents(g.id)
	default:
		s.setOffsetEvents(g.id, events[:n])
	}
}

// defaultInitialDelay is the default of group.initial.rebalance.delay.ms.
const defaultInitialDelay = 3000

// SetInitialRebalanceDelay sets the coordinator's group.initial.rebalance.delay.ms, by which it delays the record of a classic
// group's first member. It tells an offset reset from the last commit of a member that is about to rejoin.
func (s *Shard) SetInitialRebalanceDelay(ms int64) { s.initialDelay = ms }

// retractLateCommit is called when a group is about to get members. It retracts a forward jump that was committed
// at the moment of joining. Some clients that were evicted commit what they have processed, which Kafka accepts while the
// group is empty, and then rejoin. No process starts that soon after an offset reset.
func (s *Shard) retractLateCommit(g *group) {
	const (
		joinTime = 250
		// heartbeatTime applies to KIP-848 members, which rejoin with their next heartbeat.
		heartbeatTime = 2000
	)
	events := s.offsetEvents[g.id]
	if len(events) == 0 || g.emptySince() < 0 || kafka.IsPolled(s.cur.Offset) { // polls are too coarse for this timing
		return
	}
	gap := s.cur.Timestamp - events[len(events)-1].Last
	rejoined := gap <= heartbeatTime
	if g.kind == Classic {
		rejoined = gap <= joinTime || gap >= s.initialDelay && gap <= s.initialDelay+joinTime
	}
	if gap >= 0 && rejoined {
		s.retractJump(g)
	}
}

// sameTopicID reports whether two commits may belong to the same topic, rather than to a topic and its re-created
// successor.
func sameTopicID(a, b *offsetDetail) bool {
	isUnknown := func(d *offsetDetail) bool { return d == nil || d.topicID.IsZero() }
	return isUnknown(a) || isUnknown(b) || a.topicID == b.topicID
}

// emptySince returns when the group's last member left, in Unix milliseconds. It returns -1 if the group has members,
// never had any, or the time is unknown.
func (g *group) emptySince() int64 {
	switch {
	case g.hasMembers() || g.simple():
		return -1
	case g.classic != nil:
		return g.classic.StateTimestamp
	case g.modern != nil && g.modern.hash != nil:
		return g.modern.hash.Timestamp
	}
	return -1
}

func (g *group) hasMembers() bool {
	hasClassic := g.classic != nil && len(g.classic.members) > 0
	return hasClassic || g.modern != nil && len(g.modern.members) > 0
}

// recordOffsetEvent records that a partition's offset changed from old to c.
func (s *Shard) recordOffsetEvent(g *group, kind OffsetEventKind, t *topicOffsets, partition int32, old, c committed) {
	if s.skipped[g.id] != nil { // the previous offset, or whether the group has members, may be outdated
		return
	}
	from := old.offset
	e := OffsetEvent{
		Kind: kind, First: c.since, RecordOffset: c.recordOffset, HadMembers: g.hasMembers(),
		Topic: t.name.Value(), Partition: partition, From: from, To: c.offset, PolledFrom: s.cur.PolledFrom,
	}
	byMember := kind == OffsetsRewound && e.HadMembers
	if byMember || kind == OffsetsInvalidated {
		e.FromSince = old.since
	}
	if g.classic != nil {
		e.Epoch = g.classic.generation
	} else if g.modern != nil && g.modern.hash != nil {
		e.Epoch = g.modern.hash.Epoch
	}
	events := s.offsetEvents[g.id]
	if n := len(events); n == 0 || !events[n-1].covers(&e) {
		events = append(events[max(0, n+1-maxOffsetEvents):], e)
	}
	last := &events[len(events)-1]
	last.Last = max(last.Last, c.since)
	last.Changes++
	if last.Topic == e.Topic && last.Partition == partition {
		last.Repeats++
	}
	switch kind {
	case OffsetsInvalidated:
		last.awaitNextCommit(openRewind{e.Topic, partition, from, c.offset})
	case OffsetsRewound, OffsetsAdvancedWhileEmpty:
		last.Distance += max(from-c.offset, c.offset-from)
	}
	if kind == OffsetsRewound {
		last.addRewind(openRewind{e.Topic, partition, from, c.offset})
	}
	if byMember {
		last.awaitConfirmation(openRewind{e.Topic, partition, from, c.offset})
	}
	s.setOffsetEvents(g.id, events)
}

// covers reports whether the change that starts event next belongs to event e instead.
func (e *OffsetEvent) covers(next *OffsetEvent) bool {
	isAlike := e.Kind == next.Kind && e.Epoch == next.Epoch && e.HadMembers == next.HadMembers
	return isAlike && next.First-e.Last <= offsetEventGap
}

// setOffsetEvents replaces the events of a group ID, and emits the Effect that stores them.
func (s *Shard) setOffsetEvents(id string, events []OffsetEvent) {
	if s.offsetEvents[id] == nil && len(s.offsetEvents) > maxRemovedGroups && len(s.offsetEvents)%evictEvery == 0 {
		s.evictOffsetEvents()
	}
	s.offsetEvents[id], s.frozenEvents = events, nil
	start := len(s.keys)
	s.keys = wire.AppendUvarint(append(s.keys, rowFormat), uint32(len(events)))
	for i := range events {
		e := &events[i]
		s.keys = appendText(wire.AppendBool(append(s.keys, byte(e.Kind)), e.HadMembers), e.Topic)
		for _, n := range [...]int64{
			e.First, e.Last, int64(e.RecordOffset), int64(e.Epoch), int64(e.Partition), e.From, e.To,
			e.Changes, e.Repeats, e.Distance,
		} {
			s.keys = wire.AppendVarlong(s.keys, n)
		}
	}
	for i := 0; i < len(events) && kafka.IsPolled(events[0].RecordOffset); i++ {
		s.keys = wire.AppendVarlong(s.keys, events[i].PolledFrom)
	}
	s.keys = appendRewinds(s.keys, events)
	value := s.keys[start:len(s.keys):len(s.keys)]
	s.putOwn(rowOffsetEvents, s.idKey(id), value)
}

// evictOffsetEvents drops the events of the oldest removed groups beyond maxRemovedGroups.
func (s *Shard) evictOffsetEvents() {
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(s.offsetEvents)), func(id string) bool { return s.groups[id] != nil })
	newest := func(id string) int64 { return s.offsetEvents[id][len(s.offsetEvents[id])-1].Last }
	sorting.StableFunc(ids, func(a, b string) int { return cmp.Compare(newest(a), newest(b)) })
	for _, id := range ids[:max(0, len(ids)-maxRemovedGroups)] {
		s.dropOffsetEvents(id)
	}
}

func (s *Shard) dropOffsetEvents(id string) {
	delete(s.offsetEvents, id)
	s.frozenEvents = nil
	s.drop(rowOffsetEvents, noProducer, s.idKey(id))
}

func (s *Shard) restoreOffsetEvents(id string, value []byte) error {
	r := wire.NewReader(value)
	readFormat(&r)
	var events []OffsetEvent
	for n := r.Uvarint(); n > 0 && r.OK(); n-- {
		events = append(events, OffsetEvent{
			Kind: OffsetEventKind(r.Int8()), HadMembers: r.Bool(), Topic: readText(&r),
			First: r.Varlong(), Last: r.Varlong(), RecordOffset: kafka.Offset(r.Varlong()),
			Epoch: int32(r.Varlong()), Partition: int32(r.Varlong()), From: r.Varlong(), To: r.Varlong(),
			Changes: r.Varlong(), Repeats: r.Varlong(), Distance: r.Varlong(),
		})
	}
	for i := 0; i < len(events) && r.Len() > 0 && kafka.IsPolled(events[0].RecordOffset); i++ {
		events[i].PolledFrom = r.Varlong()
	}
	readRewinds(&r, events)
	if len(events) > 0 && r.OK() {
		s.offsetEvents[id], s.frozenEvents = events, nil
	}
	return r.Err()
}
