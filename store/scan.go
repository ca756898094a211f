package store

import (
	"errors"

	"github.com/cockroachdb/pebble/v2"
)

// scanBytes is how many bytes of rows the engine's goroutine reads ahead of the caller during a scan.
const scanBytes = 64 << 10

// block is a group of rows passed from the engine's goroutine to the caller's.
type block struct {
	data []byte
	rows [][2]int // key and value lengths
}

// scan calls row for every row in [from, to), in key order. row runs on the caller's goroutine, because the engine's
// goroutine may be blocked permanently at any row and must not hold any of the caller's resources then. key and value
// are valid only during the call. If row returns an error, scan stops and returns it.
func (e *engine) scan(from, to []byte, row func(key, value []byte) error) error {
	s := &scanner{full: make(chan *block), empty: make(chan *block, 2), done: make(chan struct{})}
	s.empty <- new(block)
	s.empty <- new(block)
	e.start(func(db *pebble.DB) error { return s.read(db, from, to) })
	for {
		select {
		case b := <-s.full:
			if err := b.each(row); err != nil {
				close(s.done)
				return errors.Join(err, e.wait(noTimeout))
			}
			s.empty <- b
		case err := <-e.results:
			return err
		case <-e.guard.failed:
			close(s.done)
			return e.guard.err()
		}
	}
}

func (b *block) each(row func(key, value []byte) error) error {
	data := b.data
	for _, n := range b.rows {
		if err := row(data[:n[0]], data[n[0]:n[0]+n[1]]); err != nil {
			return err
		}
		data = data[n[0]+n[1]:]
	}
	b.data, b.rows = b.data[:0], b.rows[:0]
	return nil
}

// scanner is the part of a scan that runs on the engine's goroutine.
type scanner struct {
	full, empty chan *block
	done        chan struct{} // closed when no more rows are needed
}

func (s *scanner) read(db *pebble.DB, from, to []byte) error {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return err
	}
	err = s.iterate(it)
	if closing := it.Close(); err == nil {
		err = closing
	}
	return err
}

func (s *scanner) iterate(it *pebble.Iterator) error {
	b := <-s.empty
	for valid := it.First(); valid; valid = it.Next() {
		value, err := it.ValueAndErr()
		if err != nil {
			return err
		}
		b.data = append(append(b.data, it.Key()...), value...)
		b.rows = append(b.rows, [2]int{len(it.Key()), len(value)})
		if len(b.data) >= scanBytes {
			if b = s.pass(b); b == nil {
				return nil
			}
		}
	}
	if err := it.Error(); err != nil {
		return err
	}
	s.pass(b)
	return nil
}

// pass sends a full block of rows to the caller's goroutine and returns an empty block. It returns nil if the caller
// has stopped the scan.
func (s *scanner) pass(b *block) *block {
	select {
	case s.full <- b:
	case <-s.done:
		return nil
	}
	select {
	case b := <-s.empty:
		return b
	case <-s.done:
		return nil
	}
}
