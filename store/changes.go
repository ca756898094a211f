package store

import (
	"encoding/binary"
	"errors"
	"iter"

	"github.com/kraftside/kraftside/kafka"
)

func changesKey(offset kafka.Offset) []byte {
	return binary.BigEndian.AppendUint64([]byte{changesFamily}, uint64(offset))
}

// Change stores a row of a history.Log under the given offset. A nil row deletes the stored row.
func (s *Store) Change(offset kafka.Offset, row []byte) {
	if s.halt == nil {
		s.set(changesKey(offset), row)
	}
}

// LoadChanges passes the rows of the history.Log to restore, in offset order. Each row is valid only until the next
// iteration.
func (s *Store) LoadChanges(restore func(iter.Seq2[kafka.Offset, []byte]) error) error {
	if err := s.flushPending(); err != nil {
		return err
	}
	return s.load("metadata changes", func(e *engine) error {
		var failed error
		err := restore(func(yield func(kafka.Offset, []byte) bool) { failed = e.scanChanges(yield) })
		if failed != nil {
			return failed
		}
		return err
	})
}

// scanChanges yields the history rows until yield returns false.
func (e *engine) scanChanges(yield func(kafka.Offset, []byte) bool) error {
	from, to := family(changesFamily)
	err := e.scan(from, to, func(key, value []byte) error {
		if len(key) != 9 {
			return damaged("metadata change row has an invalid %d-byte key", len(key))
		}
		if !yield(kafka.Offset(binary.BigEndian.Uint64(key[1:])), value) {
			return errStopScan
		}
		return nil
	})
	if errors.Is(err, errStopScan) {
		return nil
	}
	return err
}
