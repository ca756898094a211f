package metadatalog

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"

	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/kafka"
)

// errGap means that there is a gap between the available snapshots and the log start offset.
var errGap = errors.New("no snapshot covers the records before the start of the log")

// maxReplay bounds how many records before the newest snapshot are read only for their history. An idle cluster writes
// this many in 17 days, which is longer than Kafka retains them by default.
const maxReplay = 3_000_000

// loadSnapshot delivers the oldest readable snapshot that the log continues from, unless reading can start at offset 0.
// It returns false if there is no starting point.
//
// A snapshot may end beyond the Bound, because it contains only committed records: a replica never snapshots beyond
// its high watermark, and fetched snapshots come from the leader.
func (d *Dir) loadSnapshot() (ok bool, err error) {
	l, err := logdir.List(d.dir)
	if err != nil {
		d.fail(err)
		return false, nil
	}
	start, known := logStart(&l)
	history := d.historyStart(&l)
	if known && start == 0 && history == 0 && d.delivered.Offset == 0 {
		return true, nil
	}
	var refused error
	for _, s := range d.startingPoints(&l, history) {
		file, err := d.openVerified(s)
		if err != nil {
			refused = errors.Join(refused, err)
			continue
		}
		err = d.deliverSnapshot(snapshotID(s), file)
		file.Close()
		if err == nil || s == l.Snapshots[0] {
			return true, err
		}
	}
	switch {
	case known && start == 0 && d.delivered.Offset == 0:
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

// historyStart returns the lowest offset from which the log should be replayed.
func (d *Dir) historyStart(l *logdir.Listing) kafka.Offset {
	if len(l.Snapshots) == 0 {
		return 0
	}
	newest := l.Snapshots[0].EndOffset
	if newest > d.end || len(l.Segments) == 0 {
		return newest // the log before the snapshot is absent, or not known to be committed
	}
	return max(0, newest-maxReplay)
}

// startingPoints returns the snapshots from which reading can continue, in order of preference: those that end at or
// after offset history, oldest first, and then the others, newest first.
func (d *Dir) startingPoints(l *logdir.Listing, history kafka.Offset) []logdir.Snapshot {
	start, _ := logStart(l)
	list := slices.DeleteFunc(slices.Clone(l.Snapshots), func(s logdir.Snapshot) bool {
		return s.EndOffset < start || s.EndOffset <= d.delivered.Offset
	})
	preferred := sort.Search(len(list), func(i int) bool { return list[i].EndOffset < history })
	slices.Reverse(list[:preferred])
	return list
}

// inHistory reports whether a snapshot covers the next record, which is then needed only for the history.
func (d *Dir) inHistory() bool {
	l, err := logdir.List(d.dir)
	return err == nil && len(l.Snapshots) > 0 && l.Snapshots[0].EndOffset > d.delivered.Offset
}

// skipHistory continues from the next readable snapshot after a record that could not be read or applied. It returns
// false if there is no such snapshot.
func (d *Dir) skipHistory() bool {
	l, err := logdir.List(d.dir)
	if err != nil {
		return false
	}
	for _, s := range d.startingPoints(&l, 0) {
		if file, err := d.openVerified(s); err == nil {
			err = d.deliverSnapshot(snapshotID(s), file)
			if file.Close(); err == nil {
				d.follow()
				return true
			}
		}
	}
	return false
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
