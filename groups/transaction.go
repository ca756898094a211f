package groups

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unique"

	"github.com/kraftside/kraftside/groups/record"
)

// A transaction is known by its producer id alone: its end marker carries an
// epoch that may be another than that of its records. Hanging transactions
// cost what they hold, and hide nothing.

// transaction are the offsets that a producer has not yet committed.
type transaction map[pendingKey]pendingOffset

// pendingKey has no string, so that it is hashed at once.
type pendingKey struct {
	group     *group
	topic     unique.Handle[string]
	partition int32
}

type pendingOffset struct {
	committed
	timestamp int64 // of the record
}

// addPending keeps an offset until the transaction ends. A later one of the
// same producer takes its place. t is nil if the group has no offset of the topic.
func (s *Shard) addPending(g *group, t *topicOffsets, k offsetKey, v *record.OffsetCommitValue) {
	tx := s.transactions[s.cur.ProducerID]
	if tx == nil {
		tx = s.newTransaction()
		s.transactions[s.cur.ProducerID] = tx
	}
	key := pendingKey{group: g, partition: k.partition}
	c := pendingOffset{
		committed: committed{
			offset: v.Offset, recordOffset: s.cur.Offset, commitTimestamp: v.CommitTimestamp, leaderEpoch: v.LeaderEpoch,
		},
		timestamp: s.cur.Timestamp,
	}
	// A topic without a committed offset is not added to the group yet, because an
	// aborted transaction must leave nothing behind.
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

// EndTransaction applies a control record: the offsets of the producer's
// transaction are committed, or forgotten. An offset that was committed by a
// later record stays (OffsetMetadataManager.replayEndTransactionMarker).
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
		rowKey := s.key1(k.group.id, k.topic.Value(), k.partition)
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

// A producer that processes each message exactly once ends a transaction ten times a second. So the memory of
// some is used again, unless it is so large that to empty it would cost the next ones more than to make theirs.
const (
	spareTransactions = 16
	smallTransaction  = 64 // offsets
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

// install commits an offset unless the committed one is newer.
func (s *Shard) install(k pendingKey, c pendingOffset, rowKey []byte) {
	t := k.group.topic([]byte(k.topic.Value()))
	if old, ok := t.get(k.partition); ok && old.recordOffset >= c.recordOffset {
		return
	}
	t.put(k.partition, c.committed)
	s.out.Effects = append(s.out.Effects, Effect{Row: Row{
		Kind: RowRecord, ProducerID: noProducer, Key: rowKey, Value: s.offsetRow(&c.committed),
		Offset: c.recordOffset, Timestamp: c.timestamp,
	}})
}

// storedOffset is the version of the values that we write into rows ourselves. All other
// rows have the values that the coordinator wrote.
const storedOffset = 4

// offsetRow encodes an offset as a value that holds all that is kept of any version.
func (s *Shard) offsetRow(c *committed) []byte {
	v := &s.offsetValue
	*v = record.OffsetCommitValue{Offset: c.offset, LeaderEpoch: c.leaderEpoch, CommitTimestamp: c.commitTimestamp}
	if c.detail != nil {
		v.Metadata, v.TopicID = c.detail.metadata, c.detail.topicID
	}
	start := len(s.keys)
	// The texts were read from a record, so they are not too long to be written.
	s.keys, _ = record.AppendValue(s.keys, v, storedOffset)
	return s.keys[start:len(s.keys):len(s.keys)]
}

// removePending takes an offset out of all transactions.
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

// appendSorted adds the keys of the transaction in order, so that effects are a
// function of the log.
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

// appendPending adds the group's offsets of open transactions.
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
