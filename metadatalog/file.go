package metadatalog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// ReadFile delivers one metadata log file, either a segment or a snapshot, to sink. A snapshot must have its original
// name, END-EPOCH.checkpoint. Progress is called once, at the end.
//
// A file does not indicate how much of it is committed. An error includes the position of the failure; for a segment,
// everything before that position has been delivered. A segment that was copied during a write may end in the middle of
// a batch, which returns recordbatch.ErrPartial.
func ReadFile(path string, sink Sink) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	snapshot, err := beginsSnapshot(f)
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	switch {
	case err != nil:
	case snapshot:
		err = readSnapshotFile(f, sink)
	default:
		err = readSegment(f, sink)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

// beginsSnapshot reports whether f starts with a snapshot header. A corrupt file is treated as a segment, so that
// readSegment reports the error.
func beginsSnapshot(f *os.File) (bool, error) {
	b, err := recordbatch.NewReader(f, 0).Next()
	var damage *recordbatch.Error
	if err == io.EOF || errors.As(err, &damage) || err == nil && !b.IsControl() {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	var d recordbatch.Decoder
	var r recordbatch.Record
	if d.Start(&b) != nil || !d.Next(&r) {
		return false, nil
	}
	kind, err := recordbatch.ParseControlKey(r.Key)
	return err == nil && kind == recordbatch.SnapshotHeader, nil
}

func readSnapshotFile(f *os.File, sink Sink) error {
	id, err := ParseSnapshotID(filepath.Base(f.Name()))
	if err != nil {
		return err
	}
	s, err := NewSnapshotReader(id, f)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := sink.LoadSnapshot(s); err != nil {
		return err
	}
	return sink.Progress(offlineProgress(id.Position()))
}

func readSegment(f *os.File, sink Sink) error {
	r := recordbatch.ReadAhead(f, 0)
	defer r.Close()
	var t tail
	var failure error
	for first := true; ; first = false {
		b, err := r.Next()
		if err == io.EOF {
			break
		}
		if err == nil && first {
			t.restart(Position{Offset: b.BaseOffset})
		}
		if err == nil {
			err = t.follow(b)
		}
		if err != nil {
			failure = err
			break
		}
		if err := sink.Append(&b); err != nil {
			return err
		}
	}
	return errors.Join(failure, sink.Progress(offlineProgress(t.delivered)))
}

// follow checks that batch b immediately follows the batches read so far, and advances the tail past it.
func (t *tail) follow(b recordbatch.Batch) error {
	if _, err := t.add(b); err != nil {
		return err
	}
	t.deliver()
	return nil
}

// offlineProgress returns the Progress to report after a file has been read to its end.
func offlineProgress(at Position) Progress {
	return Progress{Leader: kafka.NoNode, HighWatermark: kafka.UnknownOffset, Delivered: at, EndOffset: at.Offset}
}
