package logends

import (
	"errors"
	"sync"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// maxPasses is the maximum number of calls to Listing.Headers in one lookup. Each reads up to 512 batch headers.
	maxPasses = 16
	// maxScans is the maximum number of transactions for which a Dir remembers its progress.
	maxScans = 4096
)

// walk is one lookup in a partition directory. It finds the first batch that holds messages, and then continues to the
// marker that ends that batch's transaction.
type walk struct {
	*lag.Lookup
	scans *scans

	files   logdir.Listing
	next    kafka.Offset // where the next pass starts
	passes  int
	aborted *logdir.Aborted // nil until a stalled consumer's lookup meets a transaction
}

// run returns the result of the lookup. It finds nothing if the files are missing or unreadable.
func (w *walk) run(dir string) lag.Found {
	f := lag.Found{Partition: w.Partition, Offset: w.Offset}
	var err error
	if w.files, err = logdir.List(dir); err != nil {
		return f
	}
	if w.Size {
		f.Bytes = size(&w.files)
	}
	if w.Tiered && len(w.files.Segments) > 0 {
		f.LocalStart = new(int64(w.files.Segments[0].Base))
	}
	w.next = kafka.Offset(w.Offset)
	switch first, err := w.find(w.holdsMessages); {
	case first != nil:
		f.Offset = max(w.Offset, int64(first.BaseOffset))
		f.Earliest, f.Latest = timestamps(first, f.Offset)
		if w.Batches {
			f.Batches, w.passes = batchesAt(f.Offset, headersIn(&w.files)), w.passes+2
		}
		if w.Stuck && first.IsTransactional() {
			f.Note, f.Unfinished = w.outcome(first)
		}
	case err == nil:
		f.Offset = w.End
	case errors.Is(err, logdir.ErrFar) && int64(w.next) > w.Offset:
		f.Offset, f.Unfinished = min(int64(w.next), w.End), true
	}
	return f
}

// find returns the next batch before w.End for which wanted returns true, or nil if there is none. It returns
// logdir.ErrFar if the lookup has used up its passes.
func (w *walk) find(wanted func(*recordbatch.Header) bool) (found *recordbatch.Header, err error) {
	for w.passes < maxPasses {
		from := w.next
		w.passes++
		err = w.files.Headers(from, func(h *recordbatch.Header) bool {
			if int64(h.BaseOffset) >= w.End {
				return false
			}
			if w.next = h.NextOffset(); wanted(h) {
				found = new(*h)
			}
			return found == nil
		})
		if !errors.Is(err, logdir.ErrFar) || w.next == from { // without an offset index, a pass may make no progress
			return found, err
		}
	}
	return nil, logdir.ErrFar
}

// holdsMessages reports whether a batch has records to consume. Aborted batches are only detected for stalled consumers.
func (w *walk) holdsMessages(h *recordbatch.Header) bool {
	if h.IsControl() || h.Count == 0 {
		return false
	}
	if !w.Stuck || !h.IsTransactional() {
		return true
	}
	if w.aborted == nil {
		w.aborted = w.files.Aborted(h.BaseOffset)
	}
	return !w.aborted.Contains(h)
}

// outcome searches for the marker that ends a batch's transaction, and returns the note for a consumer that is stalled at
// that batch. The search resumes where the previous lookup left off, because an open transaction can be followed by any
// number of batches.
func (w *walk) outcome(first *recordbatch.Header) (note lag.Note, unfinished bool) {
	key := scanKey{w.Partition, first.ProducerID, first.BaseOffset}
	before, from := w.scans.take(key), w.next
	if int64(before.next) <= w.End { // otherwise the log may have been truncated
		w.next = max(w.next, before.next)
	}
	marker, err := w.find(func(h *recordbatch.Header) bool { return h.IsControl() && h.ProducerID == first.ProducerID })
	switch {
	case marker != nil && marker.BaseOffset < w.aborted.Until:
		return "", false
	case err == nil && marker == nil:
		note = lag.OpenTransaction
	case errors.Is(err, logdir.ErrFar) && w.next > from:
		note, unfinished = before.note, true
	default:
		return lag.MayBeAborted, false
	}
	w.scans.put(key, scan{w.next, note})
	return note, unfinished
}

// scans holds the progress of the searches for transaction markers. It is safe for concurrent use.
type scans struct {
	mu  sync.Mutex
	all map[scanKey]scan
}

// scanKey identifies the transactional batch at which a search started.
type scanKey struct {
	lag.Partition
	producerID int64
	offset     kafka.Offset
}

// scan records that a transaction has no marker before offset next. note is the result of the last finished search.
type scan struct {
	next kafka.Offset
	note lag.Note
}

// take removes and returns the progress of a search, which is zero for a new search.
func (s *scans) take(key scanKey) scan {
	s.mu.Lock()
	defer s.mu.Unlock()
	progress := s.all[key]
	delete(s.all, key)
	return progress
}

func (s *scans) put(key scanKey, progress scan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil || len(s.all) >= maxScans { // most entries belong to consumers that have moved on
		s.all = make(map[scanKey]scan)
	}
	s.all[key] = progress
}
