package loader

import (
	"fmt"
	"io"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/recordbatch"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// LoadSnapshot replaces the image by that of a snapshot. It reads the snapshot batch by
// batch from next until that returns io.EOF, and publishes the change as one delta. The
// last record that the snapshot stands for has the offset endOffset - 1, and was written
// at the given time. After an error the image is the old one. next is called on another
// goroutine, but not after LoadSnapshot has returned.
func (l *Loader) LoadSnapshot(endOffset kafka.Offset, epoch kafka.Epoch, time int64, next func() (recordbatch.Batch, error)) error {
	l.forget()
	l.open = delta.NewSnapshot(l.Image())
	if err := l.replaySnapshot(next); err != nil {
		l.forget() // half a snapshot would look like a cluster that has lost topics
		return fmt.Errorf("load snapshot %d-%d: %w", endOffset, epoch, err)
	}
	l.publish(image.Provenance{Offset: endOffset - 1, Epoch: epoch, AppendTime: time})
	return nil
}

func (l *Loader) replaySnapshot(next func() (recordbatch.Batch, error)) error {
	a := decodeAhead(next)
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
	s.message, s.version = new(record.PartitionRecord), s.run.Version // to name each record that is refused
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
	refusal := d.refusal(err)
	refusal.Snapshot = true
	return l.refuse(refusal)
}

func (l *Loader) replaySnapshotRecord(m record.Message) error {
	switch m.(type) {
	case *record.BeginTransactionRecord, *record.EndTransactionRecord, *record.AbortTransactionRecord:
		return fmt.Errorf("%w: %s in a snapshot", ErrTransaction, m.Type().RecordName())
	}
	if err := l.open.Replay(m); err != nil {
		return err
	}
	l.note(m)
	return nil
}
