package logdir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"sort"
	"strings"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/recordbatch"
)

// maxHeaders bounds what Headers reads. The index leads to within 4 KiB of a batch (index.interval.bytes),
// which are 67 headers at most.
const maxHeaders = 512

// ErrFar is the error of Headers after it has read as many as it may.
var ErrFar = errors.New("too many batches to look at")

// Headers gives take the headers of batches, from the one with an offset or the next after it, until take
// returns false or the log ends. It reads no record, so it may be used on the topics of others.
func (l *Listing) Headers(from kafka.Offset, take func(*recordbatch.Header) bool) error {
	first := l.find(from)
	if first < 0 {
		return fmt.Errorf("no segment has offset %d", from)
	}
	left, more := maxHeaders, true
	for _, s := range l.Segments[first:] {
		err := s.headers(from, func(h *recordbatch.Header) bool {
			left, more = left-1, h.LastOffset() < from || take(h)
			return more && left > 0
		})
		if err != nil || !more {
			return err
		}
		if left == 0 {
			return ErrFar
		}
	}
	return nil
}

// End is the offset after the last batch of the newest segment, as far as its headers can be read.
func (l *Listing) End() kafka.Offset {
	if len(l.Segments) == 0 {
		return kafka.UnknownOffset
	}
	newest := l.Segments[len(l.Segments)-1]
	end, left := newest.Base, maxHeaders
	_ = newest.headers(math.MaxInt64, func(h *recordbatch.Header) bool { // zeros follow in a preallocated file
		end, left = h.LastOffset()+1, left-1
		return left > 0
	})
	return end
}

// headers reads those of one segment, from shortly before an offset.
func (s Segment) headers(from kafka.Offset, take func(*recordbatch.Header) bool) error {
	file, err := Open(s.Path)
	if err != nil {
		return err
	}
	defer file.Close()
	var raw [recordbatch.HeaderSize]byte
	for position := s.position(from); ; {
		if _, err := file.ReadAt(raw[:], position); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		h, err := recordbatch.ParseHeader(&raw)
		if err != nil {
			return fmt.Errorf("read %s at byte %d: %w", s.Path, position, err)
		}
		if !take(&h) {
			return nil
		}
		position += int64(h.Size)
	}
}

// position is where a batch begins that is not after the one with an offset; 0 if the index does not help.
// Its entries are an offset, less the segment's base, and a position (OffsetIndex). That of the newest
// segment goes on with zeros.
func (s Segment) position(offset kafka.Offset) (position int64) {
	file, err := Open(strings.TrimSuffix(s.Path, ".log") + ".index")
	if err != nil {
		return 0
	}
	defer file.Close()
	var entry [8]byte
	beyond := func(i int) bool {
		_, err := file.ReadAt(entry[:], int64(i*len(entry)))
		at := int64(binary.BigEndian.Uint32(entry[4:]))
		if err != nil || at == 0 || s.Base+kafka.Offset(binary.BigEndian.Uint32(entry[:])) > offset {
			return true
		}
		position = at
		return false
	}
	// The search begins at the front, so that megabytes of zeros stay out of the broker's page cache.
	entries := 1
	for !beyond(entries - 1) {
		entries *= 2
	}
	sort.Search(entries, beyond)
	return position
}
