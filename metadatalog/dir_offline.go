package metadatalog

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// ReadDir delivers the metadata log in dir to sink, up to offset end. The directory must have no writer, as is the case
// for a copy. To preserve as much history as possible, ReadDir starts at offset 0 if the log does, and otherwise at the
// oldest snapshot that the log continues from. If end is kafka.UnknownOffset, it reads every batch, because nothing in
// the directory indicates which batches are committed. It calls Progress as Dir does.
//
// An error includes the position of the failure. Everything before that position has been delivered, followed by the
// next snapshot beyond it, if any, and the batches after that snapshot. A log that was copied during a write may end in
// the middle of a batch, in which case the error is recordbatch.ErrPartial.
func ReadDir(dir string, end kafka.Offset, sink Sink) error {
	at, err := FindDir(dir)
	if err != nil {
		return err
	}
	if end == kafka.UnknownOffset {
		end = math.MaxInt64
	}
	l, err := logdir.List(at.Dir)
	if err != nil {
		return err
	}
	d := &Dir{sink: sink, dir: at.Dir, end: end, offline: true}
	defer d.closeFollower()
	if err := d.loadFirst(&l); err != nil {
		return err
	}
	var damage error
	for {
		b, err := d.follower.Next(end)
		if err == nil {
			if err := d.deliver(&b); err != nil {
				_ = d.publish() // the sink has already failed; report that error
				return err
			}
			continue
		}
		if err = endOfDir(err); err == nil {
			return errors.Join(damage, d.publish())
		}
		damage = errors.Join(damage, err)
		if found, err := d.loadOldest(&l, d.delivered.Offset+1); err != nil {
			return err
		} else if !found {
			return errors.Join(damage, d.publish())
		}
	}
}

// loadFirst delivers the snapshot, if any, that precedes the first batch to be read.
func (d *Dir) loadFirst(l *logdir.Listing) error {
	start, known := logStart(l)
	if known && start == 0 {
		d.follow()
		return nil
	}
	if !known && len(l.Snapshots) > 0 {
		start = l.Snapshots[0].EndOffset // without segments, only the newest snapshot matters
	}
	found, err := d.loadOldest(l, start)
	switch {
	case found || err != nil:
		return err
	case d.problem != nil:
		return d.problem.Err
	case known:
		return fmt.Errorf("%w: %s starts at offset %d", errGap, d.dir, start)
	}
	return fmt.Errorf("%s: %w", d.dir, errNoLog)
}

// loadOldest delivers the oldest readable snapshot whose end offset is at least minOffset, and positions the follower
// after that snapshot. found is false if there is no such snapshot.
func (d *Dir) loadOldest(l *logdir.Listing, minOffset kafka.Offset) (found bool, err error) {
	for _, s := range slices.Backward(l.Snapshots) {

		if s.EndOffset < minOffset || s.EndOffset > d.end {
			continue
		}
		file, err := d.openVerified(s)
		if err != nil {
			d.fail(err)
			continue
		}
		defer file.Close()
		if err := d.deliverSnapshot(snapshotID(s), file); err != nil {
			return false, err
		}
		d.follow()
		return true, nil
	}
	return false, nil
}

// endOfDir returns nil if err marks the clean end of the log, and err otherwise.
func endOfDir(err error) error {
	if errors.Is(err, logdir.ErrWait) && !errors.Is(err, recordbatch.ErrPartial) {
		return nil
	}
	return err
}
