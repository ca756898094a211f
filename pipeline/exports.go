package pipeline

import (
	"errors"
	"time"

	"github.com/kraftside/kraftside/rebalance"
)

// Exports configures which rebalances are exported. A rebalance is exported if this sidecar is responsible for the
// group's __consumer_offsets partition when the rebalance starts.
type Exports struct {
	// MaxAge is the maximum age of a rebalance when it is first seen. Zero means no limit.
	MaxAge time.Duration
	// SlowAfter is how long a rebalance may stay open before it is exported as incomplete.
	SlowAfter time.Duration
}

// Export is a rebalance that is due for export.
type Export struct {
	Rebalance *rebalance.Rebalance
	// Incomplete is set if the rebalance is still open after SlowAfter and is exported in its current state.
	Incomplete bool
	// Completion is set if the rebalance was exported as incomplete and has now ended.
	Completion bool
	// Recovery is set if only the rebalance's Recovery, which became known later, is to be exported.
	Recovery bool
}

// Pending returns up to limit exports that are ready to send, oldest first. The exports are durable and do not change
// until they are marked as sent, even across a restart.
func (p *Pipeline) Pending(limit int) (list []Export) {
	p.mu.Lock()
	defer p.mu.Unlock()
	_ = p.guarded(noInput, func(s *state) error { // after a rollback, the next call returns the restored exports
		list = s.outbox.pending(limit, s.isSlow)
		return nil
	})
	return list
}

// ErrNotKept is returned by Sent while the store is not persisting. The exports may be pending again after a restart.
var ErrNotKept = errors.New("the store is not currently persisting data")

// Sent marks exports returned by Pending as sent.
func (p *Pipeline) Sent(sent []Export) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.guarded(noInput, func(s *state) error {
		for _, e := range sent {
			s.outbox.sent(&e)
		}
		if s.Store != nil && !s.Store.Status().Persisting {
			return ErrNotKept
		}
		return nil
	})
}

// onBegin registers a new rebalance for lag monitoring, and queues it for export if it qualifies.
func (s *state) onBegin(r *rebalance.Rebalance) {
	s.noteBegun(r)
	switch o := s.Exports; {
	case o == nil, !s.answers(r.ID.Partition), r.StartedAt < s.exportedBefore:
		return
	case s.Scope != All && s.metadata.progress.Replaying: // the image may show a former coordinator
		return
	case o.MaxAge > 0 && r.StartedAt < s.now.Add(-o.MaxAge).UnixMilli():
		return
	}
	s.outbox.add(r)
}

// isSlow reports whether __consumer_offsets proves that a rebalance was still in progress after Exports.SlowAfter had
// elapsed. Elapsed time alone is not enough, because if reading is delayed, the end of the rebalance may not have been
// read yet.
func (s *state) isSlow(r *rebalance.Rebalance) bool {
	until := time.UnixMilli(r.StartedAt).Add(s.Exports.SlowAfter)
	l := s.followed.logs[r.ID.Partition]
	return until.Before(s.now) && l != nil && l.wasRead(until)
}

// exportProgress returns the time, in Unix milliseconds, before which every rebalance that this sidecar is responsible
// for has been exported. It returns 0 if there is no such time.
func (s *state) exportProgress() int64 {
	if s.Exports == nil || s.followed.loading() {
		return 0
	}
	before := milliseconds(s.now)
	for number, l := range s.followed.logs {
		if s.answers(number) {
			before = min(before, milliseconds(l.asOf(s.now)))
		}
	}
	before -= gracePeriod.Milliseconds() // a partition counts as caught up while its newest records are on their way
	for _, d := range s.outbox.due {
		if !d.recovery {
			before = min(before, d.startedAt)
		}
	}
	return max(before, 0)
}

// skipExported stops the export of rebalances that started before the given time, in Unix milliseconds. The time is a
// result of exportProgress in an earlier process. It can be too late just after a suspension, so it is used only if the
// store, which knows exactly what is left to export, was lost.
func (s *state) skipExported(before int64) {
	if before = min(before, milliseconds(s.started)); s.startedEmpty && before > s.exportedBefore {
		s.exportedBefore = before
		s.outbox.dropBefore(before)
	}
}
