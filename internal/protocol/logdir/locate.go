package logdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// open positions the reader at the next offset, or at the closest known position before it. The committed offset, end,
// must have been known before the call, because once a segment is seen to be part of the log, its bytes below that
// offset are final.
//
// Kafka gives no notification when it cleans, truncates or deletes a segment. There are two ways to detect such a
// change: the path no longer refers to the open file, or the last batch read is no longer at its position.
func (f *Follower) open(end kafka.Offset) (again bool, err error) {
	if f.segment != nil && !f.segment.attached() {
		// The segment was truncated away, cleaned or deleted. Only data that was committed while the segment was part
		// of the log can be trusted.
		f.closeSegment()
		f.requireEpochCheck()
	}
	if f.segment == nil {
		if again, err := f.locate(); again || err != nil {
			return again, err
		}
	}
	same, err := f.segment.unchanged()
	if err != nil {
		return false, fmt.Errorf("read %s: %w", f.segment.path, err)
	}
	if !same {
		return false, f.suspect(f.diverged("the last batch read was overwritten or truncated"))
	}
	f.limit = end
	f.reader = newReader(f.segment.file, f.segment.position)
	return false, nil
}

// locate opens the segment that contains the next offset to read. again is true if the caller should continue reading.
func (f *Follower) locate() (again bool, err error) {
	l, err := List(f.dir)
	if err != nil {
		return false, err
	}
	if len(l.Segments) == 0 {
		return false, wait(errNoSegments)
	}
	if f.next < 0 {
		f.next = l.Segments[0].Base
	}
	at := l.find(f.next)
	if at < 0 {
		return false, f.startPassed(&l)
	}
	if err := f.checkEpoch(); err != nil {
		return false, err
	}
	f.segment, err = openSegment(l.Segments[at])
	if errors.Is(err, fs.ErrNotExist) {
		return f.reopen(err) // deleted or cleaned since the directory was listed
	}
	return false, err
}

// errNoSegments means that a partition directory has no segments, because it was just created or was emptied to restart
// the log at a later offset.
var errNoSegments = errors.New("the directory has no segments")

func (f *Follower) startPassed(l *Listing) error {
	return &LogStartError{Dir: f.dir, Next: f.next, Start: l.Segments[0].Base}
}

func (f *Follower) diverged(reason string) error {
	return &DivergedError{Dir: f.dir, Next: f.next, Reason: reason}
}

// reopen closes the segment so that the directory is listed again. After maxReopens attempts, it returns ErrWait.
func (f *Follower) reopen(why error) (again bool, err error) {
	f.closeSegment()
	f.requireEpochCheck()
	f.reopens++
	if f.reopens > maxReopens {
		return false, wait(why)
	}
	return true, nil
}

// requireEpochCheck forces an epoch check before reading resumes, because the file or directory may have been replaced.
func (f *Follower) requireEpochCheck() { f.epochChecked = f.next <= 0 || f.epoch < 0 }

// checkEpoch compares the epoch of the record before offset f.next with the directory's leader epoch checkpoint. The
// check passes if the checkpoint does not cover that offset.
func (f *Follower) checkEpoch() error {
	if f.epochChecked {
		return nil
	}
	starts, err := EpochStarts(f.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if here := EpochAt(starts, f.next-1); here >= 0 && here != f.epoch {
		return f.diverged(fmt.Sprintf("offset %d now has leader epoch %d instead of %d", f.next-1, here, f.epoch))
	}
	f.epochChecked = true
	return nil
}

// ended handles a segment that cannot be read beyond its current position, because of a clean end (io.EOF), a partial
// batch or corruption.
//
// The file alone is not enough to decide what happened. Its end may be the end of the log or of a full segment, and
// apparent corruption may be a write in progress. So ended lists the directory again to see which segments make up the
// log now.
func (f *Follower) ended(cause error) (again bool, err error) {
	f.release()
	if !isData(cause) {
		return false, fmt.Errorf("read %s: %w", f.segment.path, cause)
	}
	l, err := List(f.dir)
	if err != nil {
		return false, err
	}
	if len(l.Segments) == 0 {
		return false, wait(errNoSegments)
	}
	at := l.find(f.next)
	switch {
	case at < 0: // retention deleted the next offset before it was read
		return false, f.startPassed(&l)
	case l.Segments[at].Base > f.segment.base:
		f.closeSegment() // nothing relevant is left in this segment
		return true, nil
	case l.Segments[at].Base < f.segment.base:
		return f.reopen(cause) // merged by the cleaner, or truncated away
	case at+1 == len(l.Segments):
		return false, f.tailEnded(cause)
	case !f.segment.sealed:
		f.segment.sealed = true // reread, since more may have been appended before the roll
		return true, nil
	}
	return f.sealedEnded(cause, l.Segments[at+1].Base)
}

// isData reports whether a reader error concerns the file's contents rather than I/O.
func isData(err error) bool {
	return errors.Is(err, io.EOF) || recordbatch.IsDamage(err)
}

// sealedEnded handles a segment, other than the newest, that ends before the next segment begins. The following
// argument is the next segment's base offset. In a compacted log, a clean end is expected, and reading continues in the
// next segment. Anything else is suspected corruption.
func (f *Follower) sealedEnded(cause error, following kafka.Offset) (again bool, err error) {
	switch {
	case !errors.Is(cause, io.EOF):
		return false, f.suspect(f.corrupt(errors.Unwrap(cause)))
	case !f.Compacted:
		return false, f.suspect(f.corrupt(fmt.Errorf("%w: offsets %d to %d are missing before the next segment",
			recordbatch.ErrCorrupt, f.next, following-1)))
	}
	// The cleaner removed every batch up to the next segment, so the epoch of the preceding offset is unknown.
	f.next, f.epoch = following, kafka.UnknownEpoch
	f.closeSegment()
	return true, nil
}

// tailEnded handles reaching the end of the newest segment. Kafka appends to that segment without a lock that another
// process can see, so a partial batch is treated as a write in progress rather than as corruption.
func (f *Follower) tailEnded(cause error) error {
	switch {
	case errors.Is(cause, io.EOF) && f.segment.end < f.next: // the log used to be longer
		return f.suspect(f.diverged(fmt.Sprintf("the log now ends at offset %d", f.segment.end)))
	case errors.Is(cause, io.EOF):
		return ErrWait
	case errors.Is(cause, recordbatch.ErrPartial):
		return wait(f.corrupt(errors.Unwrap(cause)))
	case !f.Static && f.segment.torn():
		return wait(f.corrupt(errors.Unwrap(cause)))
	}
	return f.suspect(f.corrupt(errors.Unwrap(cause)))
}
