// Package schedule runs an instance's periodic work on shared ticks, because waking an idle process costs more than most of that
// work. A Measurement says what to do and how often, and a Poll is a Measurement that sends a request to several brokers.
package schedule

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

const (
	tick = time.Second
	// patience is how long a Measurement waits for the earlier stages of its tick. It keeps a slow broker from delaying a page.
	patience = tick / 4
)

// Stage orders the Measurements of one tick.
type Stage uint8

// These are the stages, in their order.
const (
	// Measure is for work that depends on no other.
	Measure Stage = iota
	// Reuse is for work that builds on fresh measurements, such as a request that can omit the offsets that were just read.
	Reuse
	// Evaluate is for work that draws conclusions from the latest measurements.
	Evaluate
)

// Pace says from when the interval of a Measurement counts.
type Pace uint8

// These are the values of Pace.
const (
	// FromEnd counts from the end of the last run, so that a slow broker gets fewer requests.
	FromEnd Pace = iota
	// FromStart counts from its start, but leaves a pause of at least a quarter of the interval.
	FromStart
	// Strict counts from its start, for runs that may wait for most of their interval.
	Strict
)

// Measurement is periodic work. Its functions are called from one goroutine.
type Measurement struct {
	Stage Stage
	// Every returns the interval until the next run. From a second on, it is rounded to a tick.
	Every func() time.Duration
	Pace  Pace
	// IsDelayed postpones the first run by one interval.
	IsDelayed bool
	// Take is one run.
	Take func(context.Context)
	// Stop is called after the last run, and after a panic. It may be nil.
	Stop func()
}

// Fixed returns a Measurement.Every with a constant interval.
func Fixed(interval time.Duration) func() time.Duration {
	return func() time.Duration { return interval }
}

// Scheduler decides when each Measurement runs. The zero value is ready, and safe for concurrent use.
type Scheduler struct {
	mu sync.Mutex
	// origin is a tick. The others are counted from it on the monotonic clock, so that equal ticks compare as equal.
	origin  time.Time
	timer   *time.Timer
	entries []*entry // sorted by stage
}

// entry is the state of a Measurement.
type entry struct {
	stage     Stage
	due       time.Time
	isRunning bool
	turn      chan struct{}
}

// Run takes a Measurement until ctx is done. The runs use the caller's goroutine, so one that hangs or panics affects no other.
func (s *Scheduler) Run(ctx context.Context, m *Measurement) {
	e := s.add(m.Stage)
	if m.Stop != nil {
		defer m.Stop()
	}
	defer s.remove(e)
	due := time.Now()
	if m.IsDelayed {
		due = s.next(m, due)
	}
	for s.await(ctx, e, due) {
		began := time.Now()
		m.Take(ctx)
		due = s.next(m, began)
	}
}

// next returns when a Measurement is due, given the start of its last run.
func (s *Scheduler) next(m *Measurement, began time.Time) time.Time {
	interval := m.Every()
	due, earliest := began.Add(interval), time.Now()
	switch m.Pace {
	case FromEnd:
		due = earliest.Add(interval)
	case FromStart:
		earliest = earliest.Add(interval / 4)
	}
	if interval < tick {
		return slices.MaxFunc([]time.Time{due, earliest}, time.Time.Compare)
	}
	nearestTick := due.Sub(s.origin).Round(tick)
	firstFreeTick := (earliest.Sub(s.origin) + tick - 1).Truncate(tick)
	return s.origin.Add(max(nearestTick, firstFreeTick))
}

func (s *Scheduler) add(stage Stage) *entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.timer == nil {
		s.origin = pause.Align(time.Now().Add(-tick)) // the log sources align their requests to whole seconds too
		s.timer = time.AfterFunc(time.Hour, func() { s.update(func() {}) })
	}
	e := &entry{stage: stage, isRunning: true, turn: make(chan struct{}, 1)}
	s.entries = append(s.entries, e)
	slices.SortStableFunc(s.entries, func(a, b *entry) int { return int(a.stage) - int(b.stage) })
	return e
}

func (s *Scheduler) remove(e *entry) {
	s.update(func() {
		s.entries = slices.DeleteFunc(s.entries, func(other *entry) bool { return other == e })
	})
}

// await ends an entry's run, and waits for its next turn. It returns false if ctx ends first.
func (s *Scheduler) await(ctx context.Context, e *entry, due time.Time) bool {
	s.update(func() { e.due, e.isRunning = due, false })
	select {
	case <-e.turn:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// update applies a change, starts the entries whose turn has come, and sets the timer for the next one.
func (s *Scheduler) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	var wakeAt time.Time
	now := time.Now()
	for _, e := range s.entries {
		if e.isRunning {
			continue
		}
		at := e.due
		if slices.ContainsFunc(s.entries, e.waitsFor) {
			at = at.Add(patience)
		}
		if !at.After(now) {
			e.isRunning = true
			e.turn <- struct{}{}
		} else if wakeAt.IsZero() || at.Before(wakeAt) {
			wakeAt = at
		}
	}
	if wakeAt.IsZero() {
		s.timer.Stop()
	} else {
		s.timer.Reset(wakeAt.Sub(now))
	}
}

// waitsFor reports whether other is still running in an earlier stage of e's tick.
func (e *entry) waitsFor(other *entry) bool {
	return other.isRunning && other.stage < e.stage && other.due.Equal(e.due)
}
