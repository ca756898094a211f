package logfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// ErrIncompleteSnapshot means that a snapshot does not start with a header or does not end with a footer.
var ErrIncompleteSnapshot = errors.New("incomplete snapshot")

// Reader reads the batches of a file, using as much memory as a recordbatch.Reader. It is not safe for concurrent use.
type Reader struct {
	file       *File
	source     *os.File
	batches    *recordbatch.Reader
	unfinished error

	decoder        recordbatch.Decoder
	header, footer bool // whether the snapshot's header and footer have been read
	logTime        int64
}

// Open opens the file. The Reader reads ahead until it is closed.
func (f *File) Open() (*Reader, error) {
	source, err := logdir.Open(f.Path)
	if err != nil {
		return nil, err
	}
	return &Reader{file: f, source: source, batches: recordbatch.ReadAhead(source, 0)}, nil
}

// Next returns the next batch, which is valid until the following call, or io.EOF at the end. Corruption is returned as
// a *logdir.CorruptError, and reading cannot continue after it.
func (r *Reader) Next() (recordbatch.Batch, error) {
	at := r.batches.Position()
	b, err := r.batches.Next()
	// A snapshot without a header or footer holds only part of the metadata.
	if r.file.Snapshot && (err == nil || err == io.EOF) {
		if frame := r.frame(&b, err == io.EOF); frame != nil {
			return recordbatch.Batch{}, &logdir.CorruptError{Path: r.file.Path, Position: at, Offset: b.BaseOffset,
				Err: frame}
		}
	}
	if err == nil || err == io.EOF {
		return b, err
	}
	return b, r.failed(err)
}

// failed classifies a read error as an I/O error, corruption, or a partial batch at the end of the newest segment.
func (r *Reader) failed(err error) error {
	var at *recordbatch.Error
	if !errors.As(err, &at) || !recordbatch.IsDamage(at.Err) {
		return fmt.Errorf("read %s: %w", r.file.Path, err)
	}
	damage := &logdir.CorruptError{Path: r.file.Path, Position: at.Position, Offset: at.Offset, Err: at.Err}
	if r.file.Newest && !r.file.Snapshot && errors.Is(err, recordbatch.ErrPartial) {
		r.unfinished = damage // Kafka may be writing it right now
		return io.EOF
	}
	return damage
}

// frame checks that a snapshot's batches lie between its header and footer. end is true at the end of the file. The
// header batch may contain other control records.
func (r *Reader) frame(b *recordbatch.Batch, end bool) error {
	switch {
	case end && r.footer:
		return nil
	case end:
		return fmt.Errorf("%w: the footer is missing", ErrIncompleteSnapshot)
	case r.footer:
		return fmt.Errorf("%w: a batch follows the footer", ErrIncompleteSnapshot)
	case !b.IsControl() && r.header:
		return nil
	}
	var first recordbatch.Record
	if b.IsControl() && r.decoder.Start(b) == nil && r.decoder.Next(&first) {
		kind, err := recordbatch.ParseControlKey(first.Key)
		if err == nil && kind == recordbatch.SnapshotHeader {
			r.header, r.logTime = true, logTime(first.Value)
		}
		r.footer = err == nil && kind == recordbatch.SnapshotFooter
	}
	if !r.header {
		return fmt.Errorf("%w: the header is missing", ErrIncompleteSnapshot)
	}
	return nil
}

func logTime(header []byte) int64 {
	c, _, err := record.DecodeControl(int16(recordbatch.SnapshotHeader), header)
	if h, ok := c.(*record.SnapshotHeaderRecord); ok && err == nil {
		return h.LastContainedLogTimestamp
	}
	return 0
}

// LogTime returns the append time of the last record that a snapshot covers, in Unix milliseconds. It is 0 before the
// first call to Next, or if unknown.
func (r *Reader) LogTime() int64 { return r.logTime }

// Unfinished returns an error that describes the partial batch at the end of the newest segment, or nil if there is
// none. The result is valid after Next returns io.EOF.
func (r *Reader) Unfinished() error { return r.unfinished }

// Position returns the file position just past the last batch that Next returned.
func (r *Reader) Position() int64 { return r.batches.Position() }

// Close stops reading and closes the file.
func (r *Reader) Close() {
	r.batches.Close()
	r.source.Close()
}

// detectLog identifies the log from the files' contents. Only the metadata log can be detected, because it alone has
// records without keys.
func detectLog(files []*File) (Log, error) {
	for _, f := range files {
		if f.Snapshot {
			return Metadata, nil
		}
		isMetadata, err := isMetadataLog(f)
		if err != nil {
			return "", err
		}
		if isMetadata {
			return Metadata, nil
		}
	}
	return "", cli.Errorf(cli.BadUsage,
		"cannot determine which log %s belongs to from its directory name or contents; specify --log %s",
		files[0].Path, strings.Join(Logs(), "|"))
}

func isMetadataLog(f *File) (isMetadata bool, err error) {
	r, err := f.Open()
	if err != nil {
		return false, err
	}
	defer r.Close()
	b, err := r.Next()
	if err != nil {
		return false, nil // the corruption is reported when the file is read
	}
	var d recordbatch.Decoder
	var first recordbatch.Record
	if d.Start(&b) != nil || !d.Next(&first) {
		return false, nil
	}
	if !b.IsControl() {
		return first.Key == nil, nil
	}
	// Transaction markers never appear in the metadata log, and all later control record types appear only there.
	kind, err := recordbatch.ParseControlKey(first.Key)
	return err == nil && kind >= recordbatch.LeaderChange, nil
}
