package metadatalog

import (
	"errors"
	"fmt"
	"io"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/logdir"
)

// errGap means that there is a gap between the available snapshots and the log start offset.
var errGap = errors.New("no snapshot covers the records before the start of the log")

// loadSnapshot delivers the newest readable snapshot that the log continues from. If there is none and the log starts
// at offset 0, reading starts there. It returns false if there is no starting point.
//
// The Bound is not consulted, because a snapshot contains only committed records: a replica never snapshots beyond its
// high watermark, and fetched snapshots come from the leader.
func (d *Dir) loadSnapshot() (ok bool, err error) {
	l, err := logdir.List(d.dir)
	if err != nil {
		d.fail(err)
		return false, nil
	}
	var refused error
	for _, s := range l.Snapshots {
		if start, ok := logStart(&l); ok && s.EndOffset < start {
			break // the remaining snapshots are even older
		}
		file, err := d.openVerified(s)
		if err != nil {
			refused = errors.Join(refused, err)
			continue // an older snapshot works if the log still continues from it
		}
		defer file.Close()
		return true, d.deliverSnapshot(snapshotID(s), file)
	}
	start, known := logStart(&l)
	switch {
	case known && start == 0:
		d.delivered = Position{}
		return true, nil
	case refused != nil:
		d.fail(refused)
	case known:
		d.fail(fmt.Errorf("%w: %s starts at offset %d", errGap, d.dir, start))
	default:
		d.fail(fmt.Errorf("%s: %w", d.dir, errNoLog))
	}
	return false, nil
}

func snapshotID(s logdir.Snapshot) SnapshotID {
	return SnapshotID{EndOffset: s.EndOffset, Epoch: s.Epoch}
}

// logStart returns the base offset of the first segment, or false if there are no segments.
func logStart(l *logdir.Listing) (kafka.Offset, bool) {
	if len(l.Segments) == 0 {
		return 0, false
	}
	return l.Segments[0].Base, true
}

// openVerified opens a snapshot and reads it through once, so that the sink is not given a partial snapshot.
func (d *Dir) openVerified(s logdir.Snapshot) (io.ReadSeekCloser, error) {
	file, err := logdir.OpenSnapshot(s)
	if err != nil {
		return nil, err
	}
	err = verifySnapshot(snapshotID(s), file)
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

func (d *Dir) deliverSnapshot(id SnapshotID, file io.Reader) error {
	s, err := NewSnapshotReader(id, file)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := d.sink.LoadSnapshot(s); err != nil {
		return err
	}
	d.delivered, d.lastTime = id.Position(), 0
	if !d.offline {
		d.end = max(d.end, id.EndOffset)
	}
	return d.publish()
}

// CheckDir returns an error if the metadata log in dir cannot be read, most often because of file permissions. The log
// also counts as unreadable if its newest snapshot cannot be opened.
func CheckDir(dir string) error {
	at, err := FindDir(dir)
	if err != nil {
		return err
	}
	l, err := logdir.List(at.Dir)
	if err != nil {
		return err
	}
	if len(l.Snapshots) > 0 {
		file, err := logdir.OpenSnapshot(l.Snapshots[0])
		if err != nil && !isMissing(err) {
			return err
		}
		if err == nil {
			file.Close()
		}
	}
	f := logdir.Follow(at.Dir, kafka.UnknownOffset, kafka.UnknownEpoch, logdir.Options{})
	defer f.Close()
	if _, err := f.Next(1); err != nil && !errors.Is(err, logdir.ErrWait) {
		return err
	}
	return nil
}
