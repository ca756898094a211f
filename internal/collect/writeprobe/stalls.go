package writeprobe

import (
	"sync"
	"time"
)

// stallStep is how often the process checks that it is running, while it waits for a response.
const stallStep = 100 * time.Millisecond

// stalls measures for how long this process does not run, because it is throttled, paused or short of CPU time. That time must not be
// blamed on a broker. A prompt response costs no wakeup.
type stalls struct {
	mu    sync.Mutex
	timer *time.Timer // nil once it has been stopped
	due   time.Time
	lost  time.Duration
}

// watchStalls starts measuring. Until deduct is called, it passes the time lost so far to onStep at each check.
func watchStalls(onStep func(lost time.Duration)) *stalls {
	s := &stalls{due: time.Now().Add(stallStep)}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer = time.AfterFunc(stallStep, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.timer == nil {
			return
		}
		s.lost, s.due = s.lost+max(0, time.Since(s.due)), time.Now().Add(stallStep)
		s.timer.Reset(stallStep)
		onStep(s.lost)
	})
	return s
}

// deduct stops measuring, and returns a response time without the stalls. It is not reliable if they were a large part of it, because a
// stall also slows down the steps between the checks.
func (s *stalls) deduct(took time.Duration) (_ time.Duration, isReliable bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer.Stop()
	s.timer = nil
	lost := s.lost + max(0, time.Since(s.due))
	return max(0, took-lost), lost <= max(took, stallStep)/4
}
