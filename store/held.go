package store

import (
	"bytes"
	"hash/maphash"
	"time"
)

// Nearly all effects are consumer offset commits. Each is overwritten within seconds, nothing waits for it to become
// durable, and it can be replayed from the log after a crash. Their rows are therefore held back in memory, where a new
// value replaces the old one, and the partition's stored offset stays before them. Any other effect on the partition
// brings the held rows into its commit, so every commit still holds a prefix of the log (invariant 3).

const (
	// holdSeconds is how often a partition's held rows are released. It bounds how much of the log is replayed after a
	// crash.
	holdSeconds = 30
	// holdBytes is the maximum size of a partition's held rows.
	holdBytes = 256 << 10
	// spareBytes is the room after a held value. Its varints grow with the log offset, and a value that no longer fits
	// needs a second row.
	spareBytes = 2
)

// held buffers a partition's offset commit rows until they are due to be written. Its memory is reused and contains no
// pointers, so thousands of rows per second create no work for the garbage collector.
type held struct {
	data   []byte
	rows   []heldRow        // for duplicate keys, the later row wins
	newest map[uint32]int32 // index of the last row with a given key hash
	since  time.Time
	// next is the index after the row that was written last. A group commits its partitions in the same order each time,
	// so checking that row first saves most lookups. It is not checked if rows may have duplicate keys.
	next          int
	hasDuplicates bool
}

// heldRow is the position of a row in held.data. A row with an empty value is a deletion. The value may grow up to
// the next row.
type heldRow struct{ key, value, end int32 }

var heldSeed = maphash.MakeSeed()

// put stores a copy of a row.
func (h *held) put(key, value []byte, now time.Time) {
	if !h.hasDuplicates && h.next < len(h.rows) && h.overwrite(h.next, key, value) {
		return
	}
	hash := uint32(maphash.Bytes(heldSeed, key))
	i, found := h.newest[hash]
	if found && h.overwrite(int(i), key, value) {
		return
	}
	if h.hasDuplicates = h.hasDuplicates || found; h.newest == nil {
		h.newest = make(map[uint32]int32)
	}
	if len(h.rows) == 0 {
		h.since = now
	}
	at := len(h.data)
	if size := at + len(key) + len(value) + spareBytes; size > cap(h.data) {
		h.data = append(make([]byte, 0, size+size/8), h.data...) // append alone would leave up to a quarter unused
	}
	h.data = append(append(h.data, key...), value...)
	h.newest[hash] = int32(len(h.rows))
	h.rows = append(h.rows, heldRow{int32(at), int32(at + len(key)), int32(len(h.data))})
	h.data = append(h.data, make([]byte, spareBytes)...)
	h.next = len(h.rows)
}

// overwrite replaces the value of row i if the row has the given key and room for the value.
func (h *held) overwrite(i int, key, value []byte) bool {
	r, limit := &h.rows[i], len(h.data)
	if i+1 < len(h.rows) {
		limit = int(h.rows[i+1].key)
	}
	if int(r.value)+len(value) > limit || !bytes.Equal(h.data[r.key:r.value], key) {
		return false
	}
	r.end = r.value + int32(copy(h.data[r.value:], value))
	h.next = i + 1
	return true
}

// mayWait reports whether there are buffered rows that are not yet due to be written. The partitions' due times are
// staggered one second apart to keep commits small.
func (h *held) mayWait(partition int32, now time.Time) bool {
	round := func(t time.Time) int64 { return (t.Unix() + int64(partition)) / holdSeconds }
	return len(h.rows) > 0 && round(h.since) == round(now)
}

// moveTo moves the buffered rows into batch b.
func (h *held) moveTo(b batch) {
	for _, r := range h.rows {
		var value []byte
		if r.end > r.value {
			value = h.data[r.value:r.end]
		}
		b.put(h.data[r.key:r.value], value)
	}
	h.data, h.rows, h.hasDuplicates = h.data[:0], h.rows[:0], false
	clear(h.newest)
}
