// Package inflight keeps one slow broker, or a tight request budget, from failing or delaying unrelated requests.
package inflight

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/platform/fault"
)

// Set runs at most one request per key in the background, so that a polling loop can go ahead without a slow server, and
// use its response in a later round. The zero value is ready. Its methods must be called from one goroutine.
type Set[K comparable] struct {
	calls []*call[K] // in the order of their start
	busy  map[K]bool
}

type call[K comparable] struct {
	key    K
	done   chan struct{}
	apply  func()
	panics fault.Relay
	isLate bool // Collect has given up waiting for it
}

// Start runs request on a new goroutine and returns true, unless the key's previous request has not been collected. request must
// have its own timeout. Collect calls the function that it returns.
func (s *Set[K]) Start(key K, request func() (apply func())) bool {
	if s.busy[key] {
		return false
	}
	if s.busy == nil {
		s.busy = make(map[K]bool)
	}
	c := &call[K]{key: key, done: make(chan struct{})}
	s.calls, s.busy[key] = append(s.calls, c), true
	go func() {
		defer close(c.done)
		defer c.panics.Recover()
		c.apply = request()
	}()
	return true
}

// Collect waits up to patience for the requests that were started since the previous call. It then applies the results of all
// finished requests, in the order of their start. A request's panic continues on the caller's goroutine.
func (s *Set[K]) Collect(patience time.Duration) {
	if len(s.calls) == 0 {
		return
	}
	s.await(patience)
	var finished []*call[K]
	s.calls = slices.DeleteFunc(s.calls, func(c *call[K]) bool {
		select {
		case <-c.done:
			finished = append(finished, c)
			delete(s.busy, c.key)
			return true
		default:
			c.isLate = true
			return false
		}
	})
	for _, c := range finished {
		c.panics.Repanic()
		c.apply()
	}
}

func (s *Set[K]) await(patience time.Duration) {
	if patience <= 0 {
		return
	}
	limit := time.NewTimer(patience)
	defer limit.Stop()
	for _, c := range s.calls {
		if c.isLate {
			continue
		}
		select {
		case <-c.done:
		case <-limit.C:
			return
		}
	}
}

// Finish waits for all requests, and applies their results.
func (s *Set[K]) Finish() {
	for _, c := range s.calls {
		<-c.done
	}
	s.Collect(0)
}
