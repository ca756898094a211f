package admin

import (
	"sync"
	"time"
)

// These constants set the rate limit for log messages about clients, so that a hostile client cannot fill the disk.
const (
	logBurst  = 20
	logWindow = 10 * time.Second
)

// logLimiter rate-limits log messages. It is safe for concurrent use.
type logLimiter struct {
	mu                 sync.Mutex
	since              time.Time
	logged, suppressed int
}

// next reports whether another message may be logged, and how many were suppressed since the last logged message.
func (c *logLimiter) next(now time.Time) (ok bool, suppressed int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Sub(c.since) >= logWindow {
		c.since, c.logged = now, 0
	}
	if c.logged == logBurst {
		c.suppressed++
		return false, 0
	}
	c.logged++
	suppressed, c.suppressed = c.suppressed, 0
	return true, suppressed
}

// warnLimited logs a problem with a connection, subject to the rate limit.
func (s *Server) warnLimited(message string, fields ...any) {
	ok, suppressed := s.logLimiter.next(s.o.Now())
	if !ok {
		return
	}
	if suppressed > 0 {
		fields = append(fields, "more.not.logged", suppressed)
	}
	s.o.Log.Warn("Admin API endpoint: "+message, fields...)
}
