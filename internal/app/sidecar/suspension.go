package sidecar

import (
	"context"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/collect/schedule"
)

const (
	// suspendedAfter is the longest time for which the process may stop running without affecting freshness.
	suspendedAfter = 5 * time.Second
	// resumeTime is how long the data counts as outdated after a longer suspension. By then a log source has either
	// caught up, or has been failing for long enough that the view reports it. A response that was pending looks late, so
	// the next request to that broker can wait for up to 10 s (package backpressure).
	resumeTime = 12 * time.Second
)

// suspension detects that the process has not been running, as in a frozen container or a paused VM. The log sources
// cannot report that themselves: until their next response, the view looks as current as it was before. It is safe for
// concurrent use.
type suspension struct {
	mu           sync.Mutex
	running      time.Time // when the process was last seen running; zero unless the check is active
	began, ended time.Time // of the last suspension
}

var _ = declare("the suspension check", withSources, func(s *Sidecar, _ context.Context) *schedule.Measurement {
	s.suspension.setRunning(time.Now())
	return &schedule.Measurement{
		Every: schedule.Fixed(time.Second),
		Take:  func(context.Context) { s.suspension.since(time.Now()) },
		Stop:  func() { s.suspension.setRunning(time.Time{}) },
	}
})

func (s *suspension) setRunning(at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running = at
}

// since notes that the process is running now. If a suspension has just ended, it returns when that suspension began.
func (s *suspension) since(now time.Time) (began time.Time, recent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running.IsZero() {
		return time.Time{}, false
	}
	if now.Sub(s.running) > suspendedAfter {
		s.began, s.ended = s.running, now
	}
	s.running = now
	return s.began, now.Sub(s.ended) < resumeTime
}
