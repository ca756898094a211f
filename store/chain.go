package store

import "encoding/binary"

// Pebble tolerates a truncated log, because a crash can cause one. If a manifest record is corrupt, Pebble may
// therefore open at an old state and replay its latest WAL on top, silently skipping the writes in between. To detect
// this, every batch writes its sequence number as a row. A gap in the most recent numbers means that a batch was lost.

// chainRows is how many batch sequence numbers the store retains in order to detect a lost batch. It exceeds the number
// of batches that can exist only in Pebble's WALs: two memtables, each holding about 47,000 minimal batches.
const chainRows = 1 << 17

func chainKey(b []byte, number uint64) []byte {
	return binary.BigEndian.AppendUint32(append(b, chainFamily), uint32(number%chainRows))
}

// chain collects the sequence numbers of committed batches as they are read, so that a lost batch can be detected.
type chain struct {
	numbers []uint64 // indexed by number % chainRows
	last    uint64
}

func newChain() *chain { return &chain{numbers: make([]uint64, chainRows)} }

func (c *chain) add(key, value []byte) error {
	k, v := rowReader{rest: key[1:]}, rowReader{rest: value}
	slot, number := k.fixed32(), v.uint64()
	if k.end("") != nil || v.end("") != nil || uint32(number%chainRows) != slot {
		return damaged("row %q", key)
	}
	c.numbers[slot] = number
	c.last = max(c.last, number)
	return nil
}

// check returns an error if one of the most recent batches is missing.
func (c *chain) check() error {
	for n := uint64(0); n < min(c.last, chainRows); n++ {
		if number := c.last - n; c.numbers[number%chainRows] != number {
			return damaged("batch %d is missing, although batch %d exists", number, c.last)
		}
	}
	return nil
}
