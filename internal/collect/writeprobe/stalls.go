package writeprobe

import (
	"sync"
	"time"
)

const (
	// stallStep is how often the process checks that it is running, while it waits for a response.
	stallStep = 100 * time.Millisecond
	// silentAfter is when a response counts as overdue.
	silentAfter = time.Second
)

// stalls measures for how long this process does not run, because it is throttled, paused or short of CPU time. That time must not be
// blamed on a broker. A prompt response costs no wakeup.
type stalls struct {
	mu         sync.Mutex
	timer      *time.Timer // nil once it has been stopped
	began, due time.Time
	lost       time.Duration
}

// watchStalls starts measuring. It calls onOverdue once, if the process has run for silentAfter before deduct is called.
func watchStalls(onOverdue func()) *stalls {
	s := &stalls{began: time.Now(), due: time.Now().Add(stallStep)}
	s.mu.Lock()
	defer s.mu.Unlock()
	onOverdue = sync.OnceFunc(onOverdue)
	s.timer = time.AfterFunc(stallStep, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.timer == nil {
			return
		}
		s.lost, s.due = s.lost+max(0, time.Since(s.due)), time.Now().Add(stallStep)
		s.timer.Reset(stallStep)
		if time.Since(s.began)-s.lost >= silentAfter {
			onOverdue()
		}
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
