package logdir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"sort"
	"strings"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// maxHeaders limits the number of batch headers that Headers reads. The offset index points to within 4 KiB of a batch
// (index.interval.bytes), and 4 KiB holds at most 67 headers.
const maxHeaders = 512

// ErrFar is returned by Headers when it reaches its limit on the number of headers.
var ErrFar = errors.New("too many batches to scan")

// Headers calls take with each batch header until take returns false or the log ends. It starts at the batch that
// contains offset from or, if there is none, at the next batch. It reads no records, so it is safe to use on user
// topics.
func (l *Listing) Headers(from kafka.Offset, take func(*recordbatch.Header) bool) error {
	return l.Batches(from, func(h *recordbatch.Header, _ io.ReaderAt) bool { return take(h) })
}

// Batches is like Headers, but take may also read the bytes of the batch until it returns.
func (l *Listing) Batches(from kafka.Offset, take func(*recordbatch.Header, io.ReaderAt) bool) error {
	first := l.find(from)
	if first < 0 {
		return fmt.Errorf("no segment contains offset %d", from)
	}
	left, more := maxHeaders, true
	for _, s := range l.Segments[first:] {
		err := s.headers(from, func(h *recordbatch.Header, batch io.ReaderAt) bool {
			left, more = left-1, h.LastOffset() < from || take(h, batch)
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

// End returns the offset after the last batch in the newest segment whose header can be read.
func (l *Listing) End() kafka.Offset {
	if len(l.Segments) == 0 {
		return kafka.UnknownOffset
	}
	newest := l.Segments[len(l.Segments)-1]
	end, left := newest.Base, maxHeaders
	_ = newest.headers(math.MaxInt64, func(h *recordbatch.Header, _ io.ReaderAt) bool { // a preallocated file ends in zeros
		end, left = h.LastOffset()+1, left-1
		return left > 0
	})
	return end
}

// headers reads the batch headers of one segment, starting shortly before offset from.
func (s Segment) headers(from kafka.Offset, take func(*recordbatch.Header, io.ReaderAt) bool) error {
	file, err := Open(s.Path)
	if err != nil {
		return err
	}
	defer file.Close()
	var raw [recordbatch.HeaderSize]byte
	var batch io.SectionReader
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
		if batch = *io.NewSectionReader(file, position, int64(h.Size)); !take(&h, &batch) {
			return nil
		}
		position += int64(h.Size)
	}
}

// position returns the byte position of a batch at or before the one that contains offset, or 0 if the index has no
// such entry. Each index entry is an offset relative to the segment's base, followed by a position (OffsetIndex). The
// active segment's index is padded with zeros.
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
	// Search exponentially from the front, to keep megabytes of zeros out of the broker's page cache.
	entries := 1
	for !beyond(entries - 1) {
		entries *= 2
	}
	sort.Search(entries, beyond)
	return position
}
