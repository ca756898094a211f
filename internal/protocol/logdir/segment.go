package logdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// markSize is the size, in bytes, of the header prefix that identifies a batch: base offset, length, leader epoch,
// magic and CRC.
const markSize = 21

// segment is the segment file that a Follower is reading.
type segment struct {
	base kafka.Offset
	path string
	file *os.File
	info fs.FileInfo

	position int64        // position of the first unconsumed byte
	end      kafka.Offset // offset after the last consumed batch, or base if there is none
	// mark is the header prefix of the last consumed batch, which starts at byte markAt.
	mark   [markSize]byte
	markAt int64 // -1 if no batch has been consumed
	// sealed is true if a later segment already existed before this file was read to its end, which makes that end
	// final.
	sealed bool
}

func openSegment(s Segment) (*segment, error) {
	file, err := Open(s.Path)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		file.Close()
		return nil, err
	}
	return &segment{base: s.Base, path: s.Path, file: file, info: info, end: s.Base, markAt: -1}, nil
}

// advance consumes b, the batch at the current position.
func (s *segment) advance(b *recordbatch.Batch) {
	s.markAt = s.position
	copy(s.mark[:], b.Bytes())
	s.position += int64(b.Size)
	s.end = b.NextOffset()
}

// attached reports whether the path still refers to the open file, which is false after a rename or replacement.
func (s *segment) attached() bool {
	info, err := os.Stat(s.path)
	return err == nil && os.SameFile(info, s.info)
}

// unchanged reports whether the last consumed batch is still at its position. Truncation keeps the same file, so an
// overwrite can only be detected by comparing bytes. The comparison includes the CRC.
func (s *segment) unchanged() (bool, error) {
	if s.markAt < 0 {
		return true, nil
	}
	var now [markSize]byte
	if _, err := s.file.ReadAt(now[:], s.markAt); err != nil && !errors.Is(err, io.EOF) {
		return false, err
	}
	return now == s.mark, nil
}

// torn reports whether the batch at the current position extends to or beyond the end of the file, in which case it may
// be only partially written.
func (s *segment) torn() bool {
	var head [12]byte
	info, err := s.file.Stat()
	if err != nil {
		return false
	}
	if _, err := s.file.ReadAt(head[:], s.position); err != nil {
		return true
	}
	length := int64(int32(uint32(head[8])<<24 | uint32(head[9])<<16 | uint32(head[10])<<8 | uint32(head[11])))
	return length > 0 && s.position+int64(len(head))+length >= info.Size()
}

// reader is a recordbatch.Reader and its source. Readers are pooled, because each has a large buffer and most Followers
// are caught up most of the time.
type reader struct {
	*recordbatch.Reader
	file     *os.File
	position int64
}

var readers = sync.Pool{New: func() any { return &reader{Reader: recordbatch.NewReader(nil, 0)} }}

func newReader(file *os.File, position int64) *reader {
	r := readers.Get().(*reader)
	r.file, r.position = file, position
	r.Reset(r, position)
	return r
}

// Read implements io.Reader for recordbatch.
func (r *reader) Read(b []byte) (int, error) {
	n, err := r.file.ReadAt(b, r.position)
	r.position += int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		err = fmt.Errorf("%s: %w", r.file.Name(), err)
	}
	return n, err
}

func (f *Follower) release() {
	if f.reader != nil {
		f.reader.file = nil
		readers.Put(f.reader)
		f.reader = nil
	}
}

func (f *Follower) closeSegment() {
	if f.segment != nil {
		f.segment.file.Close()
		f.segment = nil
	}
}
