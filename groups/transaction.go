package groups

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unique"

	"github.com/kraftside/kraftside/groups/record"
)

// A transaction is identified by its producer ID alone, because its end marker may have a different producer epoch than
// its records. A hanging transaction costs only the memory for its own offsets, and does not hide other records.

// transaction holds a producer's pending offsets.
type transaction map[pendingKey]committed

// pendingKey identifies a pending offset within a transaction. It contains no strings, so that it is cheap to hash.
type pendingKey struct {
	group     *group
	topic     unique.Handle[string]
	partition int32
}

// addPending holds an offset until its transaction ends, replacing the producer's earlier offset for that partition. t
// is nil if the group has no committed offsets for the topic.
func (s *Shard) addPending(g *group, t *topicOffsets, k offsetKey, v *record.OffsetCommitValue) {
	tx := s.transactions[s.cur.ProducerID]
	if tx == nil {
		tx = s.newTransaction()
		s.transactions[s.cur.ProducerID] = tx
	}
	key := pendingKey{group: g, partition: k.partition}
	c := committed{
		offset: v.Offset, recordOffset: s.cur.Offset, commitTimestamp: v.CommitTimestamp, since: s.cur.Timestamp,
		leaderEpoch: v.LeaderEpoch,
	}
	// Do not add a new topic to the group yet, because an aborted transaction must leave no state behind.
	if t != nil {
		key.topic, c.detail = t.name, t.detailOf(nil, v)
	} else {
		key.topic, c.detail = unique.Make(string(k.topic)), (&topicOffsets{}).detailOf(nil, v)
	}
	before := len(tx)
	tx[key] = c
	g.pending += len(tx) - before
	s.putOffset(k)
	row := &s.out.Effects[len(s.out.Effects)-1]
	row.Kind, row.ProducerID = RowPending, s.cur.ProducerID
}

// EndTransaction applies a transaction marker, which commits or discards the producer's pending offsets. It does not
// overwrite an offset that was committed by a later record (OffsetMetadataManager.replayEndTransactionMarker).
func (s *Shard) EndTransaction(producerID int64, commit bool) Outcome {
	s.begin(&Record{ProducerID: producerID})
	tx := s.transactions[producerID]
	if tx == nil {
		return s.out
	}
	delete(s.transactions, producerID)
	s.out.Change |= OffsetsChanged
	s.ending = tx.appendSorted(s.ending[:0])
	for _, k := range s.ending {
		k.group.pending--
		rowKey := s.offsetCommitKey(k.group.id, k.topic.Value(), k.partition)
		s.drop(RowPending, producerID, rowKey)
		if commit {
			s.install(k, tx[k], rowKey)
		}
		s.release(k.group)
	}
	clear(s.ending)
	s.recycle(tx)
	return s.out
}

// These constants limit the recycling of transaction maps. An exactly-once producer ends ten transactions per second,
// so a few maps are reused. Large maps are not reused, because clearing them would cost more than allocating new ones.
const (
	spareTransactions = 16
	smallTransaction  = 64 // in offsets
)

func (s *Shard) recycle(tx transaction) {
	if len(s.spare) < spareTransactions && len(tx) <= smallTransaction {
		clear(tx)
		s.spare = append(s.spare, tx)
	}
}

func (s *Shard) newTransaction() (tx transaction) {
	last := len(s.spare) - 1
	if last < 0 {
		return transaction{}
	}
	tx, s.spare[last], s.spare = s.spare[last], nil, s.spare[:last]
	return tx
}

// install commits a pending offset, unless the existing committed offset comes from a later record.
func (s *Shard) install(k pendingKey, c committed, rowKey []byte) {
	t := k.group.topic([]byte(k.topic.Value()))
	if old, ok := t.get(k.partition); ok && old.recordOffset >= c.recordOffset {
		return
	}
	c = s.replaceOffset(k.group, t, k.partition, c)
	s.out.Effects = append(s.out.Effects, Effect{
		Kind: RowRecord, ProducerID: noProducer, Key: rowKey, Value: s.offsetRow(&c),
		Offset: c.recordOffset, Timestamp: c.since})
}

// storedOffset is the record version of the offset commit values that this package encodes itself. All other record
// rows hold the value that the coordinator wrote.
const storedOffset = 4

// offsetRow encodes a committed offset in record version storedOffset, which has every field of a transactional commit.
func (s *Shard) offsetRow(c *committed) []byte {
	v := &s.offsetValue
	*v = record.OffsetCommitValue{Offset: c.offset, LeaderEpoch: c.leaderEpoch, CommitTimestamp: c.commitTimestamp}
	if c.detail != nil {
		v.Metadata, v.TopicID = c.detail.metadata, c.detail.topicID
	}
	start := len(s.keys)
	// The strings came from a record, so they cannot be too long to encode.
	s.keys, _ = record.AppendValue(s.keys, v, storedOffset)
	return s.keys[start:len(s.keys):len(s.keys)]
}

// removePending removes a partition's offset from all open transactions.
func (s *Shard) removePending(g *group, k offsetKey) {
	key := pendingKey{g, unique.Make(string(k.topic)), k.partition}
	for _, producerID := range slices.Sorted(maps.Keys(s.transactions)) {
		tx := s.transactions[producerID]
		if _, ok := tx[key]; !ok {
			continue
		}
		delete(tx, key)
		g.pending--
		s.out.Change |= OffsetsChanged
		s.drop(RowPending, producerID, s.offsetKey(k))
		if len(tx) == 0 {
			delete(s.transactions, producerID)
		}
	}
}

// appendSorted appends the transaction's keys in sorted order, so that effects are deterministic.
func (tx transaction) appendSorted(keys []pendingKey) []pendingKey {
	keys = slices.AppendSeq(keys, maps.Keys(tx))
	slices.SortFunc(keys, func(a, b pendingKey) int {
		if a.group == b.group && a.topic == b.topic {
			return cmp.Compare(a.partition, b.partition)
		}
		return cmp.Or(strings.Compare(a.group.id, b.group.id), strings.Compare(a.topic.Value(), b.topic.Value()))
	})
	return keys
}

// appendPending appends the group's pending offsets from all open transactions.
func (s *Shard) appendPending(out []CommittedOffset, g *group) []CommittedOffset {
	for producerID, tx := range s.transactions {
		for k, c := range tx {
			if k.group == g {
				out = append(out, c.export(k.topic.Value(), k.partition, producerID))
			}
		}
	}
	return out
}
