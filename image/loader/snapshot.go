package loader

import (
	"fmt"
	"io"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// LoadSnapshot replaces the image with the contents of a snapshot and publishes the change as one delta. It reads
// batches from next until next returns io.EOF. The last log record that the snapshot covers has offset endOffset-1 and
// was appended at the given time. On error, the image is unchanged. next is called on another goroutine, but never
// after LoadSnapshot returns.
func (l *Loader) LoadSnapshot(endOffset kafka.Offset, epoch kafka.Epoch, time int64, next func() (recordbatch.Batch, error)) error {
	l.discard()
	l.open = delta.NewSnapshot(l.Image())
	if err := l.replaySnapshot(next); err != nil {
		l.discard() // a partial snapshot would look as if topics had been deleted
		return fmt.Errorf("load snapshot %d-%d: %w", endOffset, epoch, err)
	}
	l.publish(image.Provenance{Offset: endOffset - 1, Epoch: epoch, AppendTime: time})
	return nil
}

func (l *Loader) replaySnapshot(next func() (recordbatch.Batch, error)) error {
	a := startPrefetcher(next)
	defer func() { l.unknownTags += a.stop() }()
	for s := range a.full {
		for i := range s.steps {
			if err := l.replayStep(&s.packer, &s.steps[i]); err != nil {
				return err
			}
		}
		if s.err == io.EOF {
			return nil
		}
		if s.err != nil {
			return s.err
		}
		l.open.ResetPacker(&s.packer)
		a.free <- s
	}
	return nil
}

func (l *Loader) replayStep(k *image.Packer, s *step) error {
	if s.run.Len == 0 {
		return l.replayDecoded(&s.decoded)
	}
	if s.err = l.open.ReplayRun(k, &s.run); s.err == nil {
		l.replayed += int(s.run.Len)
		return nil
	}
	s.message, s.version = new(record.PartitionRecord), s.run.Version // report each rejected record individually
	for range s.run.Len {
		if err := l.replayDecoded(&s.decoded); err != nil {
			return err
		}
		s.offset++
		s.index++
	}
	return nil
}

func (l *Loader) replayDecoded(d *decoded) error {
	err := d.err
	if err == nil {
		err = l.replaySnapshotRecord(d.message)
	}
	if err == nil {
		return nil
	}
	replayError := d.replayError(err)
	replayError.Snapshot = true
	return l.skipOrFail(replayError)
}

func (l *Loader) replaySnapshotRecord(m record.Message) error {
	switch m.(type) {
	case *record.BeginTransactionRecord, *record.EndTransactionRecord, *record.AbortTransactionRecord:
		return fmt.Errorf("%w: %s in a snapshot", ErrTransaction, m.Type().RecordName())
	}
	if err := l.open.Replay(m); err != nil {
		return err
	}
	l.noteReplayed(m)
	return nil
}
