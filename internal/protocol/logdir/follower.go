package logdir

import (
	"cmp"
	"fmt"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// confirmations is how many consecutive calls to Next must see the same corruption before it is reported. A file can
// briefly look corrupt while it is being written, truncated or replaced.
const confirmations = 3

// maxReopens is how many times one call to Next may reopen the same or an earlier segment. After that, Next returns, to
// give Kafka time to finish changing the directory.
const maxReopens = 4

// Options describes the log to follow.
type Options struct {
	// Compacted is true if the log cleaner may have left gaps in the offsets. Otherwise a missing offset is corruption.
	Compacted bool
	// Static is true if nothing writes to the directory, in which case corruption is reported immediately. The caller
	// then passes math.MaxInt64 as the committed end, or the offset at which to stop.
	Static bool
	// LastTime is the batch timestamp, in Unix milliseconds, of the record before the first offset to read, or 0 if
	// unknown. It distinguishes two logs that have the same offsets and epochs.
	LastTime int64
}

// Follower reads one partition's log. It is not safe for concurrent use. It keeps at most one file open and, while
// reading, holds a buffer of 1 MiB or the size of the largest batch.
type Follower struct {
	dir string
	Options

	next  kafka.Offset // offset of the next batch to return; negative means the log start
	epoch kafka.Epoch  // leader epoch of the record before next

	// epochChecked is true once epoch has been verified against the directory. It stays true while the same file is
	// being read.
	epochChecked bool

	segment *segment
	reader  *reader // nil until it is opened at the segment's position
	// limit is the committed end that was known before the reader's first read. Buffered data for later offsets may
	// have changed on disk since.
	limit     kafka.Offset
	suspicion suspicion
	reopens   int
}

// suspicion is the location of suspected corruption, and the number of consecutive times it was seen. For suspected
// divergence, base is kafka.UnknownOffset.
type suspicion struct {
	base     kafka.Offset
	position int64
	seen     int
}

// Follow returns a Follower for a partition directory. It starts at offset next or, if next is kafka.UnknownOffset, at
// the first available batch. epoch is the leader epoch of the record before next, or kafka.UnknownEpoch. A directory
// that has a different epoch at that offset has diverged. Follow does no I/O.
func Follow(dir string, next kafka.Offset, epoch kafka.Epoch, o Options) *Follower {
	f := &Follower{dir: dir, Options: o, next: next, epoch: epoch}
	f.requireEpochCheck()
	return f
}

// Next returns the next batch that ends at or before end. end is the committed end: the offset after the last record
// known to be committed *in this directory's copy of the log*. The batch is valid until the next call. The first batch
// may begin before the offset that was passed to Follow.
//
// The error is or wraps ErrWait, a *LogStartError, a *DivergedError, a *CorruptError, a *PermissionError, or a file
// system error. fs.ErrNotExist means that the directory is gone. All errors except *LogStartError and *DivergedError
// may be transient, and Next may be called again.
func (f *Follower) Next(end kafka.Offset) (recordbatch.Batch, error) {
	f.reopens = 0
	for {
		if f.next >= end {
			f.release()
			return recordbatch.Batch{}, ErrWait
		}
		b, again, err := f.step(end)
		if !again {
			return b, err
		}
	}
}

// Verify returns ErrWait if the directory still contains what Next has returned, and otherwise the same errors as Next.
// Next does no I/O while nothing new is committed, so it does not notice if the log has been replaced by a shorter one.
func (f *Follower) Verify() error {
	f.release()
	if f.segment != nil && f.segment.end >= f.next && f.segment.attached() {
		if same, err := f.segment.unchanged(); err != nil || same {
			return cmp.Or(err, ErrWait)
		}
	}
	f.reopens = 0
	for {
		if _, again, err := f.step(f.next); !again {
			return err
		}
	}
}

// Offset returns the next offset to read, or kafka.UnknownOffset until the log start is known. Next may advance it
// without returning a batch, if the cleaner has removed the batches in between.
func (f *Follower) Offset() kafka.Offset { return f.next }

// Epoch returns the leader epoch of the record before Offset, if known. Pass it to Follow to resume at Offset.
func (f *Follower) Epoch() kafka.Epoch { return f.epoch }

// Close releases the file and the buffer, which invalidates the last batch.
func (f *Follower) Close() {
	f.release()
	f.closeSegment()
}

// step reads one batch, or advances to where the next batch may be.
//
// A batch is valid only if it was committed before its bytes were read. Kafka truncates uncommitted records in place,
// and a new leader writes different records there (UnifiedLog.truncateTo). The read buffer may therefore hold a former
// leader's records for offsets that are now committed. Buffered data from the offset in the limit field onward may be
// affected, and is reread from the file.
func (f *Follower) step(end kafka.Offset) (b recordbatch.Batch, again bool, err error) {
	if f.reader == nil {
		if again, err := f.open(end); again || err != nil {
			return b, again, err
		}
	}
	b, err = f.reader.Next()
	switch {
	case err == nil:
		return f.take(b, end)
	case f.limit < end: // the buffer may predate the records that are now committed
		f.release()
		return b, true, nil
	}
	again, err = f.ended(err)
	return b, again, err
}

// take validates a batch that was read, and then returns, skips or rejects it. again is true if the caller should read
// another batch.
func (f *Follower) take(b recordbatch.Batch, end kafka.Offset) (_ recordbatch.Batch, again bool, err error) {
	switch {
	case !f.Compacted && f.LastTime != 0 && b.BaseOffset < f.next && b.NextOffset() >= f.next &&
		b.MaxTimestamp != f.LastTime:
		f.release()
		return recordbatch.Batch{}, false, f.suspect(f.diverged(fmt.Sprintf("the record at offset %d has changed",
			f.next-1)))
	case b.BaseOffset < f.segment.end: // appends and compaction both preserve order
		return f.refuse(fmt.Errorf("%w: offsets go backward from %d to %d",
			recordbatch.ErrCorrupt, f.segment.end, b.BaseOffset))
	case b.NextOffset() <= f.next: // segments are read from the start; skip ahead to next
		f.segment.advance(&b)
		return recordbatch.Batch{}, true, nil
	case b.NextOffset() > min(f.limit, end):
		// The batch was uncommitted when it was read, so it may have been overwritten.
		again = f.limit < end
		f.release()
		return recordbatch.Batch{}, again, ErrWait
	case b.BaseOffset > f.next && !f.Compacted: // only the log cleaner leaves gaps
		return f.refuse(fmt.Errorf("%w: offsets %d to %d are missing", recordbatch.ErrCorrupt, f.next, b.BaseOffset-1))
	case b.LeaderEpoch < f.epoch: // every election increases the epoch
		return f.refuse(fmt.Errorf("%w: the leader epoch goes backward from %d to %d",
			recordbatch.ErrCorrupt, f.epoch, b.LeaderEpoch))
	}
	f.segment.advance(&b)
	f.next, f.epoch, f.LastTime, f.suspicion = b.NextOffset(), b.LeaderEpoch, b.MaxTimestamp, suspicion{}
	return b, false, nil
}

func (f *Follower) refuse(cause error) (recordbatch.Batch, bool, error) {
	f.release()
	return recordbatch.Batch{}, false, f.suspect(f.corrupt(cause))
}

func (f *Follower) corrupt(cause error) error {
	return &CorruptError{Path: f.segment.path, Position: f.segment.position, Offset: f.next, Err: cause}
}

// suspect handles apparent corruption or divergence, which may only be a write in progress. It returns the error damage
// once the same fault has been seen several times in a row. Until then it returns ErrWait, so that the bytes are read
// again.
func (f *Follower) suspect(damage error) error {
	seen := suspicion{base: f.segment.base, position: f.segment.position, seen: 1}
	if _, diverged := damage.(*DivergedError); diverged {
		// A replacement log keeps growing, so it may never end at the same position twice.
		seen.base, seen.position = kafka.UnknownOffset, 0
	}
	if f.suspicion.base == seen.base && f.suspicion.position == seen.position {
		seen.seen += f.suspicion.seen
	}
	f.suspicion = seen
	if f.Static || seen.seen >= confirmations {
		return damage
	}
	return wait(damage)
}

func wait(why error) error { return fmt.Errorf("%w: %w", ErrWait, why) }
