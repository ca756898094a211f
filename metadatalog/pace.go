package metadatalog

import (
	"context"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
)

// These constants limit the load on the controllers, which together receive at most 10 requests and 5 connections in
// any 5 s period (invariant 8). Requests that make progress do not count. The limit is shared because two addresses may
// refer to the same controller. The window is longer than 5 s because requests sent 5 s apart may arrive closer
// together.
const (
	maxRequests    = 10
	maxConnections = 5
	paceWindow     = 6 * time.Second
)

// tailInterval is the polling interval once the tail is caught up. The active controller writes a NoOpRecord every 500 ms, so
// continuous long polling would get two responses in that time, one for the record and one for its commit. This interval adds 0.5 s of
// latency on average, but leaves enough of the request budget to look for a new leader immediately. Pages do not wait for it, because
// each fetch comes just before the periodic tasks.
const tailInterval = time.Second

// These constants bound the backoff after a failure; see pause.Backoff.
const (
	minBackoff = 600 * time.Millisecond
	maxBackoff = 5 * time.Second
)

// outcome classifies a controller's response, and determines the target and timing of the next request.
type outcome int

const (
	// fetchMore means that the response carried data and more is available. The next request is sent immediately, and
	// this one does not count against the limits if it advanced the readMark.
	fetchMore outcome = iota
	// caughtUp means that the response reached the end of the log.
	caughtUp
	// redirected means that the response identified the controller or the offset to fetch from. The next request is
	// sent immediately, within the limits.
	redirected
	// tryNext means that this controller cannot serve the log. The next candidate is tried immediately, with a backoff
	// after the last candidate.
	tryNext
	// stuck means that the right controller responded, but the response was unusable.
	stuck
)

// window is a sliding-window rate limiter that allows n events per paceWindow.
type window struct {
	n  int
	at []time.Time
}

// next returns the earliest time, not before now, at which another event is allowed.
func (w *window) next(now time.Time) time.Time {
	for len(w.at) > 0 && now.Sub(w.at[0]) >= paceWindow {
		w.at = w.at[1:]
	}
	if len(w.at) < w.n {
		return now
	}
	return w.at[len(w.at)-w.n].Add(paceWindow)
}

func (w *window) add(now time.Time) { w.at = append(w.at, now) }

// refund stops counting the most recent request or connection against the rate limit.
func (w *window) refund() { w.at = w.at[:len(w.at)-1] }

// pace rate-limits requests. Every request goes through it, so that a bug elsewhere cannot overload a controller with a
// tight loop.
type pace struct {
	requests  window
	notBefore time.Time
	failures  int
	jitter    func() float64
}

func newPace(jitter func() float64) *pace {
	return &pace{requests: window{n: maxRequests}, jitter: jitter}
}

// wait blocks until the rate limit allows a request, and then counts that request against the limit.
func (p *pace) wait(ctx context.Context) error {
	for {
		now := time.Now()
		at := p.requests.next(now)
		if at.Before(p.notBefore) {
			at = p.notBefore
		}
		if !at.After(now) {
			p.requests.add(now)
			return ctx.Err()
		}
		if err := pause.For(ctx, at.Sub(now)); err != nil {
			return err
		}
	}
}

// settle records the outcome of the request that pace.wait last allowed, and schedules the next request. advanced is
// true if the request read further than any earlier request (see readMark), in which case it may be exempt from the
// rate limit. roundFailed is true if the request failed and went to the last candidate controller of a round.
func (p *pace) settle(v outcome, advanced, roundFailed bool) {
	sent, now := p.requests.at[len(p.requests.at)-1], time.Now()
	p.notBefore = now
	switch v {
	case fetchMore:
		if advanced {
			p.requests.refund()
		}
	case caughtUp:
		p.failures = 0
		p.notBefore = pause.Align(sent.Add(tailInterval)).Add(-pause.Lead)
	case tryNext, stuck:
		if v == stuck || roundFailed {
			p.notBefore = now.Add(p.backoff())
		}
	}
}

// backoff counts a failure and returns the delay before the next request.
func (p *pace) backoff() time.Duration {
	p.failures++
	return pause.Backoff(p.failures, minBackoff, maxBackoff, p.jitter)
}

// readMark is the furthest point ever read: a log end offset, or a snapshot's end offset and the number of its bytes
// downloaded. Only reading beyond it counts as progress, so a quorum that keeps serving the same data is not polled at
// full speed.
type readMark struct {
	offset kafka.Offset
	bytes  int64
}

// advance moves the mark to m if m is further ahead, and reports whether it moved.
func (k *readMark) advance(m readMark) bool {
	if m.offset < k.offset || m.offset == k.offset && m.bytes <= k.bytes {
		return false
	}
	*k = m
	return true
}

// dialLimit rate-limits new connections. It needs a mutex because kgo dials from its own goroutines.
type dialLimit struct {
	mu     sync.Mutex
	window window
}

// exhausted reports whether a new connection would have to wait.
func (l *dialLimit) exhausted() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	return l.window.next(now).After(now)
}

// wait blocks until the rate limit allows a new connection, and then counts that connection against the limit.
func (l *dialLimit) wait(ctx context.Context) error {
	for {
		l.mu.Lock()
		now := time.Now()
		at := l.window.next(now)
		if !at.After(now) {
			l.window.add(now)
			l.mu.Unlock()
			return nil
		}
		l.mu.Unlock()
		if err := pause.For(ctx, at.Sub(now)); err != nil {
			return err
		}
	}
}
