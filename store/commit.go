package store

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

const (
	// commitDelay is how long effects wait to be batched with others.
	commitDelay = 50 * time.Millisecond
	// commitBytes is the batch size at which a commit starts without waiting for commitDelay.
	commitBytes = 256 << 10
	// pendingBytes is how much may accumulate while the previous commit is in flight. Beyond that, the writer blocks.
	pendingBytes = 4 << 20
	// progressEvery is how often log offsets are committed when there are no other effects.
	progressEvery = 5 * time.Second
	// diskTimeout is how long a call may go without any disk operation completing before the disk is considered failed.
	diskTimeout = 30 * time.Second
)

// pending holds the writes that have accumulated since the last commit started.
type pending struct {
	batch      batch
	metadata   bool               // the metadata offset has advanced
	partitions map[int32]struct{} // partitions whose offset differs from the stored one
	overdue    bool               // the last commit had no room for some held rows that were due
	since      time.Time          // when MaybeCommit first saw effects in the batch
}

func (s *Store) newPending() pending {
	return pending{batch: s.newBatch(), partitions: map[int32]struct{}{}}
}

// due returns the time until the next commit must start, or false if there is nothing to commit. A commit that would
// change only log positions is due progressEvery after progress, the time at which the positions were last committed.
func (p *pending) due(now, progress time.Time) (time.Duration, bool) {
	switch n := p.batch.Count(); {
	case n > 0 && p.since.IsZero():
		p.since = now
		fallthrough
	case n > 0:
		if p.batch.Len() >= commitBytes {
			return 0, true
		}
		return max(0, p.since.Add(commitDelay).Sub(now)), true
	case p.overdue:
		return 0, true
	case p.metadata || len(p.partitions) > 0:
		return max(0, progress.Add(progressEvery).Sub(now)), true
	}
	return 0, false
}

// flight is a database operation that is running on the engine's goroutine.
type flight struct {
	done func() // called on success
}

// MaybeCommit marks the end of a slice: the writes made since the previous call, which are always committed atomically.
// It starts a commit if one is due. It returns the maximum delay before MaybeCommit should be called again, or 0 if no
// call is needed until there are more writes. It blocks only if the writer is far ahead of the disk.
func (s *Store) MaybeCommit(now time.Time) time.Duration {
	s.now = now
	s.poll()
	if s.halt != nil {
		return s.probe()
	}
	s.writeAhead() // the image must be written before the commit that references it
	wait, any := s.pending.due(now, s.progress)
	switch {
	case !any:
		return 0
	case wait > 0:
		return wait
	case s.flight != nil && s.pending.batch.Len() < pendingBytes:
		return commitDelay // the disk is slower than the log, and the next batch has room
	}
	if s.settleAll() {
		if s.startCommit(); s.pending.overdue {
			return commitDelay
		}
	}
	return 0
}

// Flush commits all pending writes, including buffered offset commit rows, and waits until they are durable.
func (s *Store) Flush() error {
	if s.settleAll() && s.pending.any() {
		for number := range s.pending.partitions {
			s.partitions[number].urgent = true
		}
		s.startCommit()
		s.await()
	}
	if s.halt != nil {
		return fmt.Errorf("%w: %w", ErrStopped, s.halt)
	}
	return nil
}

func (p *pending) any() bool { return p.batch.Count() > 0 || p.metadata || len(p.partitions) > 0 }

// startCommit starts committing the pending writes.
func (s *Store) startCommit() {
	// Capture these now, because the writer will have moved on by the time the commit is durable.
	p, after, row := s.pending, s.offsets(), s.metadata
	s.pending = s.newPending()
	s.progress = s.now
	s.commits++
	number := s.commits
	s.putOffsets(&p, after)
	s.write(p.batch, pebble.Sync, func() {
		s.stored = row
		s.durable.Store(after)
		s.committed = number
	})
}

// putOffsets adds the changed log offsets to the pending batch, so that they match the batch's rows. The after argument
// holds the offsets that will be durable once the commit completes. A partition that still has buffered offset commit
// rows keeps its stored offset, both on disk and in that argument.
//
// Held rows that are due are spread over commits of about commitBytes, because Pebble reuses the memory of small batches
// only.
func (s *Store) putOffsets(p *pending, after *Offsets) {
	if p.metadata {
		p.batch.put(metadataKey, s.metadata.append(nil))
	}
	full := p.batch.Len() + commitBytes
	for number := range p.partitions {
		moved := s.partitions[number]
		mayWait, mustWait := moved.held.mayWait(number, s.now), len(moved.held.rows) > 0 && p.batch.Len() >= full
		if !moved.urgent && (mayWait || mustWait) {
			s.pending.overdue = s.pending.overdue || !mayWait
			after.Partitions[number] = s.Durable().Partitions[number]
			s.pending.partitions[number] = struct{}{}
			continue
		}
		moved.held.moveTo(p.batch)
		moved.urgent = false
		p.batch.put(partitionKey(nil, number), moved.at.append(nil))
	}
}

// write starts writing a batch, subject to the disk space limits. No other engine call may be in flight.
func (s *Store) write(b batch, sync *pebble.WriteOptions, done func()) {
	number := s.batches + 1
	s.begin(func(db *pebble.DB) error { return s.commit(db, b, number, sync) }, func() {
		s.batches = number
		done()
	})
}

// commit writes a batch and its sequence number. It runs on the engine's goroutine.
func (s *Store) commit(db *pebble.DB, b batch, number uint64, sync *pebble.WriteOptions) error {
	// The sequence numbers reveal a lost batch when the store is reopened.
	b.put(chainKey(nil, number), binary.AppendUvarint(nil, number))
	if err := s.checkRoom(db, b.Len()); err != nil {
		return err
	}
	if err := b.Commit(sync); err != nil {
		return err
	}
	return b.Close()
}

func (s *Store) begin(call func(*pebble.DB) error, done func()) {
	s.flight = &flight{done}
	s.engine.start(call)
}

// poll collects the result of the in-flight database operation, if the operation has finished.
func (s *Store) poll() {
	if s.engine == nil {
		return
	}
	if s.flight == nil {
		if err := s.engine.guard.err(); err != nil { // a background failure
			s.stop(err)
		}
		return
	}
	if err, done := s.engine.poll(s.o.diskTimeout); done {
		s.settle(err)
	}
}

// await waits for the in-flight database operation to finish.
func (s *Store) await() {
	if s.flight != nil {
		s.settle(s.engine.wait(s.o.diskTimeout))
	}
}

// settleAll waits until everything that must precede the pending commit has been written. It returns false if
// persistence has stopped.
func (s *Store) settleAll() bool {
	for s.await(); s.ahead != nil; s.await() {
		s.writeAhead()
	}
	return s.halt == nil
}

func (s *Store) settle(err error) {
	f := s.flight
	s.flight = nil
	if err != nil {
		s.stop(err)
		return
	}
	f.done()
}
