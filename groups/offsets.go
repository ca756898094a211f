package groups

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"strings"
	"unique"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
)

// CommittedOffset is an offset that a group has committed.
type CommittedOffset struct {
	Topic       string
	Partition   int32
	Offset      int64
	LeaderEpoch int32 // -1 if none
	// SingleSteps counts the latest consecutive commits that advanced the offset by exactly 1. It is not stored, so it covers only
	// the commits that this process has read.
	SingleSteps     uint32
	Metadata        string
	CommitTimestamp int64 // Unix milliseconds
	// ExpireTimestamp is when the offset expires, in Unix milliseconds, or 0 if offsets.retention.minutes applies. A
	// client sets it by sending a retention time, which versions 2 to 4 of OffsetCommit allow.
	ExpireTimestamp int64
	// UnchangedSince is the timestamp, in Unix milliseconds, of the earliest known record since which the partition has
	// had this offset. Many clients commit the same offset repeatedly.
	UnchangedSince int64
	// TopicID is zero if Kafka did not record it, which is the case before Kafka 4.1 and in transactions.
	TopicID kafka.TopicID
	// RecordOffset is the offset of the record in __consumer_offsets.
	RecordOffset kafka.Offset
	// ProducerID identifies the open transaction that the commit belongs to. It is -1 once the offset is in effect.
	ProducerID int64
}

// committed is the compact in-memory form of a committed offset. There may be millions of them.
type committed struct {
	offset          int64
	recordOffset    kafka.Offset // -1 if the partition has no offset
	commitTimestamp int64
	since           int64         // see CommittedOffset.UnchangedSince; stored as the timestamp of the row
	detail          *offsetDetail // nil if all of its fields are zero
	leaderEpoch     int32
	singleSteps     uint32 // see CommittedOffset.SingleSteps
}

// offsetDetail holds the fields of a committed offset that are usually the same for many partitions. It is shared and
// must not be modified.
type offsetDetail struct {
	metadata string
	topicID  kafka.TopicID
	// retention is the expire timestamp minus the commit timestamp, in milliseconds, which is the same for all commits
	// of a client. It is valid only if expires is set.
	retention int64
	expires   bool
}

// topicOffsets holds a group's offsets for one topic. Partitions up to twice the number of offsets are stored in a slice
// and the rest in a map, so memory is proportional to the number of offsets rather than to the highest partition number.
type topicOffsets struct {
	name   unique.Handle[string] // interned across all groups
	dense  []committed
	sparse map[int32]committed
	size   int
	detail *offsetDetail // most recently allocated detail
}

func (t *topicOffsets) get(partition int32) (committed, bool) {
	if uint32(partition) < uint32(len(t.dense)) {
		c := t.dense[partition]
		return c, c.recordOffset >= 0
	}
	c, ok := t.sparse[partition]
	return c, ok
}

func (t *topicOffsets) put(partition int32, c committed) {
	// A client may commit only partition 9999 of a topic, which must not grow the slice that far.
	if p := int(partition); p >= len(t.dense) && p <= 2*t.size {
		t.extend(p + 1)
	}
	if uint32(partition) < uint32(len(t.dense)) {
		if t.dense[partition].recordOffset < 0 {
			t.size++
		}
		t.dense[partition] = c
		return
	}
	if t.sparse == nil {
		t.sparse = make(map[int32]committed)
	}
	before := len(t.sparse)
	t.sparse[partition] = c
	t.size += len(t.sparse) - before
}

// extend grows the slice to at least n partitions, and moves their offsets out of the map.
func (t *topicOffsets) extend(n int) {
	for {
		next := int32(len(t.dense))
		c, ok := t.sparse[next]
		if !ok && len(t.dense) >= n {
			break
		}
		if !ok {
			c.recordOffset = kafka.UnknownOffset
		}
		if size := len(t.dense); size == cap(t.dense) { // doubling would waste a quarter of the memory of all offsets
			t.dense = append(make([]committed, 0, size+size/4+1), t.dense...)
		}
		t.dense = append(t.dense, c)
		delete(t.sparse, next)
	}
	if len(t.sparse) == 0 {
		t.sparse = nil
	}
}

func (t *topicOffsets) has(partition int32) bool {
	_, ok := t.get(partition)
	return ok
}

// remove removes the offset of a partition, which must have one.
func (t *topicOffsets) remove(partition int32) {
	t.size--
	if uint32(partition) >= uint32(len(t.dense)) {
		delete(t.sparse, partition)
		return
	}
	t.dense[partition] = committed{recordOffset: kafka.UnknownOffset}
	for n := len(t.dense); n > 0 && t.dense[n-1].recordOffset < 0; n-- {
		t.dense = t.dense[:n-1]
	}
}

// all yields the offsets in the slice by ascending partition, and then those in the map in unspecified order.
func (t *topicOffsets) all(yield func(int32, committed)) {
	for p, c := range t.dense {
		if c.recordOffset >= 0 {
			yield(int32(p), c)
		}
	}
	for p, c := range t.sparse {
		yield(p, c)
	}
}

// noExpiry is the expire timestamp of a commit that has no retention time of its own.
const noExpiry = -1

// detailOf returns the offsetDetail for commit value v, reusing an existing offsetDetail if possible.
func (t *topicOffsets) detailOf(old *offsetDetail, v *record.OffsetCommitValue) *offsetDetail {
	want := offsetDetail{metadata: v.Metadata, topicID: v.TopicID}
	if v.ExpireTimestamp != noExpiry {
		want.retention, want.expires = v.ExpireTimestamp-v.CommitTimestamp, true
	}
	if want == (offsetDetail{}) {
		return nil
	}
	// Clients usually repeat the same metadata across commits and across partitions.
	for _, d := range [...]*offsetDetail{old, t.detail} {
		if d != nil && *d == want {
			return d
		}
	}
	t.detail = new(want)
	return t.detail
}

// groupOffsets holds a group's offsets, sorted by topic name. Most groups have a few topics, for which a map would take
// more memory than the offsets.
type groupOffsets []*topicOffsets

// search returns the position of a topic, or where to insert it.
func (o groupOffsets) search(name []byte) (i int, found bool) {
	i = sort.Search(len(o), func(i int) bool { return o[i].name.Value() >= string(name) })
	return i, i < len(o) && o[i].name.Value() == string(name)
}

// of returns the offsets for a topic, or nil.
func (o groupOffsets) of(name []byte) *topicOffsets {
	if i, found := o.search(name); found {
		return o[i]
	}
	return nil
}

// topic returns the group's offsets for a topic, creating the entry if necessary.
func (g *group) topic(name []byte) *topicOffsets {
	i, found := g.offsets.search(name)
	if !found {
		g.offsets = slices.Insert(g.offsets, i, &topicOffsets{name: unique.Make(string(name))})
	}
	return g.offsets[i]
}

// offsetKey is the decoded key of an offset commit record. Record types 0 and 1 have the same key fields. The byte
// slices alias the record.
type offsetKey struct {
	group, topic []byte
	partition    int32
}

func isOffsetKey(key []byte) bool {
	return len(key) >= 2 && key[0] == 0 && key[1] <= byte(record.TypeOffsetCommit)
}

// readOffsetKey decodes an offset commit key without allocating. The decoder in package record would allocate a string
// whenever the group or topic differs from the previous record's.
func (s *Shard) readOffsetKey(key []byte) (k offsetKey, err error) {
	r := &s.reader
	r.Reset(key[2:])
	k.group = readClassicText(r)
	k.topic = readClassicText(r)
	k.partition = r.Int32()
	r.End()
	if err := r.Err(); err != nil {
		return k, &record.DecodeError{Type: s.curType, Version: -1, Err: err}
	}
	return k, nil
}

func readClassicText(r *wire.Reader) []byte {
	n := r.ShortLen()
	if n < 0 {
		r.Fail(wire.ErrMalformed)
		return nil
	}
	return r.Raw(n)
}

// readOffsetValue decodes an offset commit value. detail is the partition's existing detail, if any, whose metadata
// string is reused if unchanged.
func (s *Shard) readOffsetValue(value []byte, detail *offsetDetail) (*record.OffsetCommitValue, error) {
	v := &s.offsetValue
	if detail != nil {
		v.Metadata = detail.metadata
	}
	s.reader.Reset(value)
	version := s.reader.Int16()
	v.Decode(&s.reader, version)
	s.reader.End()
	if err := s.reader.Err(); err != nil {
		return nil, &record.DecodeError{Type: s.curType, Version: version, Err: err}
	}
	return v, nil
}

// replayOffset applies an offset commit record of type 0 or 1 (OffsetMetadataManager.replay). Commits make up almost
// all of the log and can number in the millions, so a commit for a known partition does not allocate: names are
// compared as bytes, and the previous commit's metadata is reused.
func (s *Shard) replayOffset() {
	s.curType = record.Type(s.cur.Key[1])
	k, err := s.readOffsetKey(s.cur.Key)
	if err != nil {
		s.undecodable(UndecodableKey, "", err)
		return
	}
	g := s.groupOf(k.group)
	if s.cur.Value == nil {
		s.out.Group = string(k.group)
		if g != nil {
			s.offsetTombstone(g, k)
		}
		return
	}
	var old committed
	var t *topicOffsets
	if g != nil {
		if t = s.topicOf(g, k); t != nil {
			old, _ = t.get(k.partition)
		}
	}
	v, err := s.readOffsetValue(s.cur.Value, old.detail)
	if err != nil {
		s.undecodableValue(string(k.group), err)
		return
	}
	if g == nil || g.kind == noType {
		// As in Kafka, committing offsets without a group creates a simple classic group.
		g = s.slot(string(k.group))
		s.create(g, Classic)
	}
	s.out.Group = g.id
	s.out.Change |= OffsetsChanged
	// Kafka holds a transactional offset as pending until the transaction ends.
	if s.cur.ProducerID != noProducer {
		s.addPending(g, t, k, v)
		return
	}
	if t == nil {
		t = g.topic(k.topic)
	}
	c := s.replaceOffset(g, t, k.partition, s.committed(t, old.detail, v))
	s.putOffset(k)
	s.out.Effects[len(s.out.Effects)-1].Timestamp = c.since
}

// groupOf and topicOf look up the group and topic of a key. They cache the last result, because a client commits all of
// its partitions together.

func (s *Shard) groupOf(id []byte) *group {
	if g := s.lastGroup; g != nil && g.id == string(id) {
		return g
	}
	s.lastGroup, s.lastOffsets = s.groups[string(id)], nil
	return s.lastGroup
}

func (s *Shard) topicOf(g *group, k offsetKey) *topicOffsets {
	if t := s.lastOffsets; t != nil && t.name.Value() == string(k.topic) {
		return t
	}
	s.lastOffsets = g.offsets.of(k.topic)
	return s.lastOffsets
}

func (s *Shard) committed(t *topicOffsets, old *offsetDetail, v *record.OffsetCommitValue) committed {
	return committed{
		offset: v.Offset, recordOffset: s.cur.Offset, commitTimestamp: v.CommitTimestamp, since: s.cur.Timestamp,
		leaderEpoch: v.LeaderEpoch, detail: t.detailOf(old, v),
	}
}

// putOffset emits the storage row for the current offset commit record, normalizing its key to record type 1.
func (s *Shard) putOffset(k offsetKey) {
	s.put()
	if s.curType != record.TypeOffsetCommit {
		s.out.Effects[len(s.out.Effects)-1].Key = s.offsetKey(k)
	}
}

// offsetKey encodes k as a key of record type 1.
func (s *Shard) offsetKey(k offsetKey) []byte {
	if s.curType == record.TypeOffsetCommit {
		return s.cur.Key
	}
	return s.offsetCommitKey(string(k.group), string(k.topic), k.partition)
}

func (s *Shard) offsetCommitKey(group, topic string, partition int32) []byte {
	key := s.key(record.TypeOffsetCommit, group, topic)
	s.keys = wire.AppendInt32(s.keys, partition)
	return s.keys[len(s.keys)-len(key)-4 : len(s.keys) : len(s.keys)]
}

// offsetTombstone removes a partition's committed offset and its pending offsets in all open transactions.
func (s *Shard) offsetTombstone(g *group, k offsetKey) {
	if t := g.offsets.of(k.topic); t != nil && t.has(k.partition) {
		old, _ := t.get(k.partition)
		t.remove(k.partition)
		s.setOffsetsVersion(g, s.cur.Offset)
		removal := committed{offset: -1, recordOffset: s.cur.Offset, since: s.cur.Timestamp}
		s.recordOffsetEvent(g, OffsetsRemoved, t, k.partition, old, removal)
		s.out.Change |= OffsetsChanged
		s.dropRecord(s.offsetKey(k))
		if t.size == 0 {
			i, _ := g.offsets.search(k.topic)
			g.offsets = slices.Delete(g.offsets, i, i+1)
			s.lastOffsets = nil
		}
	}
	if g.pending > 0 {
		s.removePending(g, k)
	}
	s.release(g)
}

// Offsets returns a copy of a group's offsets, including pending offsets in open transactions. They are sorted by topic
// and partition, with the committed offset before any pending ones. A group ID can have offsets even if the group does
// not exist.
func (s *Shard) Offsets(id string) []CommittedOffset { return s.AppendOffsets(nil, id) }

// AppendOffsets appends the result of Offsets to out.
func (s *Shard) AppendOffsets(out []CommittedOffset, id string) []CommittedOffset {
	g, before := s.groups[id], len(out)
	if g == nil {
		return out
	}
	isSorted := g.pending == 0
	for _, t := range g.offsets {
		t.all(func(p int32, c committed) {
			out = append(out, c.export(t.name.Value(), p, noProducer))
		})
		isSorted = isSorted && len(t.sparse) == 0
	}
	if isSorted {
		return out
	}
	if g.pending > 0 {
		out = s.appendPending(out, g)
	}
	sorting.Func(out[before:], func(a, b CommittedOffset) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition),
			cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return out
}

// OffsetsOf yields a group's offsets for the given partitions, in unspecified order. Topics are matched by ID, so
// offsets without a topic ID are omitted. It is cheaper than calling Offsets.
func (s *Shard) OffsetsOf(id string, of []TopicPartitions) iter.Seq[CommittedOffset] {
	return func(yield func(CommittedOffset) bool) {
		g := s.groups[id]
		if g == nil || len(of) == 0 {
			return
		}
		for _, t := range g.offsets {
			for i := range of {
				for _, p := range of[i].Partitions {
					c, ok := t.get(p)
					if ok && c.of(of[i].TopicID) && !yield(c.export(t.name.Value(), p, noProducer)) {
						return
					}
				}
			}
		}
		if g.pending > 0 {
			s.pendingOf(g, of)(yield)
		}
	}
}

// pendingOf yields the group's pending transactional offsets for the given partitions.
func (s *Shard) pendingOf(g *group, of []TopicPartitions) iter.Seq[CommittedOffset] {
	return func(yield func(CommittedOffset) bool) {
		for _, o := range s.appendPending(nil, g) {
			for i := range of {
				if !o.TopicID.IsZero() && o.TopicID == of[i].TopicID &&
					slices.Contains(of[i].Partitions, o.Partition) && !yield(o) {
					return
				}
			}
		}
	}
}

// of reports whether the offset was committed with the given topic ID.
func (c *committed) of(id kafka.TopicID) bool {
	return c.detail != nil && !id.IsZero() && c.detail.topicID == id
}

func (c *committed) export(topic string, partition int32, producerID int64) CommittedOffset {
	o := CommittedOffset{
		Topic: topic, Partition: partition, Offset: c.offset, LeaderEpoch: c.leaderEpoch,
		CommitTimestamp: c.commitTimestamp, RecordOffset: c.recordOffset, ProducerID: producerID,
		UnchangedSince: c.since, SingleSteps: c.singleSteps,
	}
	if c.detail != nil {
		o.Metadata, o.TopicID = c.detail.metadata, c.detail.topicID
		if c.detail.expires {
			o.ExpireTimestamp = c.commitTimestamp + c.detail.retention
		}
	}
	return o
}
