package groups

import "github.com/kraftside/kraftside/kafka"

// RowKind identifies what a row stores, which determines the format of its key.
type RowKind uint8

const (
	// RowRecord stores the key and value of a __consumer_offsets record. The key of a committed offset always has
	// record type 1, even if the original record had type 0. An empty value denotes a tombstone that leaves state
	// behind: a member or target assignment with epoch -1.
	RowRecord RowKind = iota + 1
	// RowPending is like RowRecord, for an offset in an open transaction. The producer ID is part of the row's
	// identity.
	RowPending
	// RowGroup records that a group exists. Its key is the group ID, and every group has one.
	RowGroup
	// RowShard stores the shard's anomalies. There is at most one, and its key is empty.
	RowShard
)

// Row is one storage row of a shard's state, identified by Kind, ProducerID and Key.
type Row struct {
	Kind       RowKind
	ProducerID int64 // -1 unless Kind is RowPending
	Key, Value []byte
	// Offset and Timestamp (in Unix milliseconds) come from the record that wrote the row. For a committed offset,
	// Timestamp is CommittedOffset.UnchangedSince.
	Offset    kafka.Offset
	Timestamp int64
}

// IsOffset reports whether the row holds a committed or pending offset.
func (r *Row) IsOffset() bool {
	return r.Kind == RowPending || (r.Kind == RowRecord || r.Kind == rowUnreadable) && isOffsetKey(r.Key)
}

// Effect is a change to a shard's rows. It either replaces or deletes the row with the same identity. A deletion sets
// only the identity fields, and is a no-op if the row does not exist.
type Effect struct {
	Delete bool
	Row
}

// Change is a bit set that describes how a record affected its group.
type Change uint8

const (
	// GroupCreated means that the group was created. Combined with GroupRemoved, it means that the group replaced
	// another with the same ID.
	GroupCreated Change = 1 << iota
	// GroupRemoved means that the group was removed. Its offsets may remain.
	GroupRemoved
	// GroupChanged means that Freeze will return a new snapshot, whose contents may differ.
	GroupChanged
	// OffsetsChanged means that a committed or pending offset was written or removed.
	OffsetsChanged
)

// Outcome describes what a record changed. Its slices and their contents are valid only until the next call that
// modifies the shard. Keys and values in Effects may also alias the record.
type Outcome struct {
	// Group is the ID of the record's group. It is empty for a transaction marker and for an undecodable key.
	Group  string
	Change Change
	// Effects must be applied in order.
	Effects []Effect
	// Subscribed and Unsubscribed list the topics that gained their first or lost their last subscriber among the
	// shard's consumer, share and streams groups.
	Subscribed, Unsubscribed []string
	// Anomaly describes the problem with the record, or is nil if there was none.
	Anomaly *Anomaly
}

// reset clears the outcome but keeps its buffers.
func (o *Outcome) reset() {
	o.Group, o.Change, o.Anomaly = "", 0, nil
	o.Effects, o.Subscribed, o.Unsubscribed = o.Effects[:0], o.Subscribed[:0], o.Unsubscribed[:0]
}

// put emits an Effect that stores the current record as a row.
func (s *Shard) put() {
	s.out.Effects = append(s.out.Effects, Effect{
		Kind: RowRecord, ProducerID: noProducer, Key: s.cur.Key, Value: s.cur.Value,
		Offset: s.cur.Offset, Timestamp: s.cur.Timestamp})
}

// putOwn emits an Effect that stores a row of derived state rather than a copy of the current record.
func (s *Shard) putOwn(kind RowKind, key, value []byte) {
	s.out.Effects = append(s.out.Effects, Effect{
		Kind: kind, ProducerID: noProducer, Key: key, Value: value,
		Offset: s.cur.Offset, Timestamp: s.cur.Timestamp})
}

// drop emits an Effect that deletes a storage row.
func (s *Shard) drop(kind RowKind, producerID int64, key []byte) {
	s.out.Effects = append(s.out.Effects, Effect{Delete: true, Kind: kind, ProducerID: producerID, Key: key})
}

// dropRecord emits an Effect that deletes the RowRecord row with the given key.
func (s *Shard) dropRecord(key []byte) { s.drop(RowRecord, noProducer, key) }
