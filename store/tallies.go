package store

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kraftside/kraftside/rebalance"
)

// Tallies are the only rows that are not also kept in memory, because a week of rebalance storms produces millions.

// tallyPrefix is the length, in bytes, of the part of a tally key that precedes the group ID.
const tallyPrefix = 1 + 8

func tallyKey(at int64, group string) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{talliesFamily}, uint64(max(at, 0))), group...)
}

// Tally stores a summary of one minute of a group's rebalances, replacing any tally for the same group and minute.
func (s *Store) Tally(t *rebalance.Tally) {
	if s.halt != nil {
		return
	}
	row := binary.AppendUvarint(nil, uint64(len(t.Counts)))
	for _, c := range t.Counts {
		row = append(binary.AppendUvarint(row, uint64(len(c.Kind))), c.Kind...)
		row = binary.AppendVarint(binary.AppendUvarint(row, uint64(c.Rebalances)), c.Unread)
	}
	s.set(tallyKey(t.At, t.Group), row)
}

func readTally(key, value []byte) (t rebalance.Tally, err error) {
	if len(key) < tallyPrefix {
		return t, damaged("tally row has an invalid %d-byte key", len(key))
	}
	t.At, t.Group = int64(binary.BigEndian.Uint64(key[1:])), string(key[tallyPrefix:])
	r := rowReader{rest: value}
	for n := r.uint32(); n > 0 && !r.bad; n-- {
		kind := rebalance.Kind(r.bytes(int(r.uint32())))
		t.Counts = append(t.Counts, rebalance.Count{Kind: kind, Rebalances: int(r.uint32()), Unread: r.int64()})
	}
	return t, r.end("tally")
}

// LoadTallies returns up to limit durable tallies, newest first. It includes only minutes that start at or after since,
// in Unix milliseconds. For pagination, the results start after the minute and group of cursor. LoadTallies blocks on
// the disk. An error means that persistence has stopped.
func (s *Store) LoadTallies(since int64, cursor rebalance.Tally, limit int) ([]rebalance.Tally, error) {
	if s.await(); s.engine == nil {
		return nil, s.halt
	}
	if cursor.At < since {
		return nil, nil
	}
	var list []rebalance.Tally
	loaded := false
	s.begin(func(db *pebble.DB) (err error) {
		list, err = readTallies(db, tallyKey(since, ""), tallyKey(cursor.At, cursor.Group), limit)
		return err
	}, func() { loaded = true })
	if s.await(); !loaded {
		return nil, s.halt
	}
	return list, nil
}

func readTallies(db *pebble.DB, from, to []byte, most int) (list []rebalance.Tally, err error) {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return nil, err
	}
	for valid := it.Last(); valid && err == nil && len(list) < most; valid = it.Prev() {
		var t rebalance.Tally
		t, err = readTally(it.Key(), it.Value())
		list = append(list, t)
	}
	return list, errors.Join(err, it.Close())
}

// ExpireTallies schedules the deletion of tallies that are older than the given time, in Unix milliseconds. Newer
// tallies are deleted too if that is needed to keep the remaining tallies within a quarter of MaxBytes. ExpireTallies
// does not block, and returns false if the disk is busy or persistence has stopped.
func (s *Store) ExpireTallies(before int64) bool {
	if s.poll(); s.halt != nil || s.flight != nil {
		return false
	}
	from, _ := family(talliesFamily)
	now := s.now.UnixMilli()
	var to []byte
	var expired []rebalance.Tally
	s.begin(func(db *pebble.DB) (err error) {
		if to, err = firstKept(db, before, now, s.o.MaxBytes/4); err == nil {
			expired, err = readTallies(db, from, to, 1)
		}
		return err
	}, func() {
		if len(expired) > 0 && s.halt == nil {
			s.pending.batch.removeRange(from, to)
		}
	})
	return true
}

// firstKept returns the key of the oldest tally to keep so that the remaining tallies use at most the given number of
// bytes. It searches in one-hour steps between the times oldest and now, which are in Unix milliseconds.
func firstKept(db *pebble.DB, oldest, now, bytes int64) ([]byte, error) {
	_, end := family(talliesFamily)
	for ; ; oldest += time.Hour.Milliseconds() {
		used, err := db.EstimateDiskUsage(tallyKey(oldest, ""), end)
		if err != nil || int64(used) <= bytes || oldest > now {
			return tallyKey(oldest, ""), err
		}
	}
}
