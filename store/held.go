package store

import (
	"bytes"
	"hash/maphash"
	"time"
)

// Nearly all effects are committed offsets. Each is overwritten a few seconds later, nobody
// waits until it is durable, and the log gives it back after a crash. So their rows are held
// back in memory, where a new one takes the place of the old one, and the stored offset of
// their partition stays before them. Any other effect on the partition takes them along into
// its commit, which so holds a prefix of the log (invariant 3).

const (
	// holdSeconds is how often the rows of a partition are let go. It bounds how much of the
	// log is read again after a crash.
	holdSeconds = 30
	// holdBytes is how much a partition holds back at most.
	holdBytes = 256 << 10
)

// held is the rows that a partition holds back. Its memory is used again and has no pointers,
// so that thousands of rows a second are no work for the collector.
type held struct {
	data   []byte
	rows   []heldRow          // of two with one key the later one counts
	newest map[uint64]heldRow // by the hash of the key
	since  time.Time
}

// heldRow is where a row is in data. One without a value deletes.
type heldRow struct{ key, value, end int32 }

var heldSeed = maphash.MakeSeed()

// put takes a copy of a row.
func (h *held) put(key, value []byte, now time.Time) {
	hash := maphash.Bytes(heldSeed, key)
	if r := h.newest[hash]; int(r.end-r.value) == len(value) && bytes.Equal(h.data[r.key:r.value], key) {
		copy(h.data[r.value:], value)
		return
	}
	if h.newest == nil {
		h.newest = make(map[uint64]heldRow)
	}
	if len(h.rows) == 0 {
		h.since = now
	}
	at := len(h.data)
	h.data = append(append(h.data, key...), value...)
	r := heldRow{int32(at), int32(at + len(key)), int32(len(h.data))}
	h.rows, h.newest[hash] = append(h.rows, r), r
}

// mayWait reports whether there are rows, and it is not time to let them go. Partitions take
// turns, a second apart, so that no commit is large.
func (h *held) mayWait(partition int32, now time.Time) bool {
	round := func(t time.Time) int64 { return (t.Unix() + int64(partition)) / holdSeconds }
	return len(h.rows) > 0 && round(h.since) == round(now)
}

// moveTo lets the rows go.
func (h *held) moveTo(b batch) {
	for _, r := range h.rows {
		var value []byte
		if r.end > r.value {
			value = h.data[r.value:r.end]
		}
		b.put(h.data[r.key:r.value], value)
	}
	h.data, h.rows = h.data[:0], h.rows[:0]
	clear(h.newest)
}
