package logdir

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"math"
	"sort"
	"strings"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// abortedSize is the size of a transaction index entry in bytes: a 16-bit version (0), and then the producer ID, the
	// first offset, the offset of the marker and the last stable offset, with 64 bits each (AbortedTxn).
	abortedSize = 34
	// maxAborted and maxAbortedSegments limit the entries and the files that Listing.Aborted reads.
	maxAborted         = 1024
	maxAbortedSegments = 64
)

// Aborted holds the aborted transactions in a range of a log.
type Aborted struct {
	// Until is the end of the range, exclusive. A transaction whose marker is at or after Until may be missing.
	Until kafka.Offset
	list  []abortedTransaction
}

type abortedTransaction struct {
	producerID    int64
	first, marker kafka.Offset
}

// Contains reports whether a batch belongs to one of the transactions.
func (a *Aborted) Contains(h *recordbatch.Header) bool {
	for _, t := range a.list {
		if t.producerID == h.ProducerID && t.first <= h.BaseOffset && h.BaseOffset <= t.marker {
			return true
		}
	}
	return false
}

// Aborted returns the aborted transactions whose marker is at or after offset from. Kafka appends each of them to the
// .txnindex file of the segment that holds its marker, and creates that file with the first entry (TransactionIndex).
// The range ends early at an index that cannot be read.
func (l *Listing) Aborted(from kafka.Offset) *Aborted {
	a := &Aborted{Until: from}
	for i, s := range l.Segments[max(0, l.find(from)):] {
		if a.Until = max(a.Until, s.Base); i == maxAbortedSegments || !a.read(s, from) {
			return a
		}
	}
	a.Until = math.MaxInt64
	return a
}

// read adds the entries of one segment's transaction index, and reports whether it reached the end of the index.
func (a *Aborted) read(s Segment, from kafka.Offset) (complete bool) {
	file, err := Open(strings.TrimSuffix(s.Path, ".log") + ".txnindex")
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return false
	}
	var raw [abortedSize]byte
	entry := func(i int) (t abortedTransaction, ok bool) {
		_, err := file.ReadAt(raw[:], int64(i)*abortedSize)
		field := func(n int) int64 { return int64(binary.BigEndian.Uint64(raw[2+8*n:])) }
		t = abortedTransaction{field(0), kafka.Offset(field(1)), kafka.Offset(field(2))}
		return t, err == nil && binary.BigEndian.Uint16(raw[:]) == 0
	}
	entries := int(info.Size() / abortedSize) // sorted by marker
	first := sort.Search(entries, func(i int) bool { t, ok := entry(i); return !ok || t.marker >= from })
	for i := first; i < entries; i++ {
		t, ok := entry(i)
		if !ok || len(a.list) == maxAborted {
			return false
		}
		a.list, a.Until = append(a.list, t), t.marker+1
	}
	return true
}
