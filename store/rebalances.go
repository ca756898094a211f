package store

import (
	"encoding/binary"
	"errors"
	"iter"

	"github.com/kraftside/kraftside/rebalance"
)

// rebalancesKey returns the database key for a rebalance row in the given partition. If key is empty, it returns the
// prefix that all of the partition's rebalance rows share.
func rebalancesKey(b []byte, partition int32, key []byte) []byte {
	return append(binary.BigEndian.AppendUint32(append(b, rebalancesFamily), uint32(partition)), key...)
}

// prefixRange returns the range of all keys that start with prefix. The prefix must not consist only of 0xff bytes.
func prefixRange(prefix []byte) (from, to []byte) {
	to = append(to, prefix...)
	for to[len(to)-1] == 0xff {
		to = to[:len(to)-1]
	}
	to[len(to)-1]++
	return prefix, to
}

// Rebalance stores a row of rebalance history from a rebalance.Explainer. Unlike group rows, these rows are kept when a
// __consumer_offsets partition is reread from the start, because the history they record remains true.
func (s *Store) Rebalance(r rebalance.Row) {
	if s.halt != nil {
		return
	}
	key := rebalancesKey(nil, r.Partition, r.Key)
	if r.Members {
		s.pending.batch.removeRange(prefixRange(key))
		return
	}
	s.set(key, r.Value)
}

// LoadRebalances passes a partition's rebalance rows to restore, in key order. Each row is valid only until the next
// iteration.
func (s *Store) LoadRebalances(partition int32, restore func(iter.Seq2[[]byte, []byte]) error) error {
	if err := s.flushPending(); err != nil {
		return err
	}
	return s.load("rebalances", func(e *engine) error {
		var failed error
		err := restore(func(yield func(key, value []byte) bool) { failed = e.scanRebalances(partition, yield) })
		if failed != nil {
			return failed
		}
		return err
	})
}

// flushPending commits any pending writes, so that reads see them.
func (s *Store) flushPending() error {
	if s.halt != nil || !s.pending.any() {
		return nil
	}
	return s.Flush()
}

// scanRebalances yields a partition's rebalance rows until yield returns false.
func (e *engine) scanRebalances(partition int32, yield func(key, value []byte) bool) error {
	from, to := prefixRange(rebalancesKey(nil, partition, nil))
	err := e.scan(from, to, func(key, value []byte) error {
		if !yield(key[len(from):], value) {
			return errStopScan
		}
		return nil
	})
	if errors.Is(err, errStopScan) {
		return nil
	}
	return err
}

// Commit returns the number of the commit that will include the writes being made now. Those writes are durable once
// Committed reaches that number. Commit numbers only increase. While persistence is stopped, writes belong to no
// commit.
func (s *Store) Commit() uint64 { return s.commits + 1 }

// Committed returns the number of the last durable commit. See Commit.
func (s *Store) Committed() uint64 { return s.committed }
