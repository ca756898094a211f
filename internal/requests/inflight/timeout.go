package inflight

import (
	"context"
	"sync"
	"time"
)

// Delays measures the time during which at least one request was held back. It is safe for concurrent use.
type Delays struct {
	mu      sync.Mutex
	waiting int
	since   time.Time // when sum was last updated
	sum     time.Duration
}

// Begin records that a request has started to wait.
func (d *Delays) Begin() { d.update(1) }

// End records that a request has stopped waiting.
func (d *Delays) End() { d.update(-1) }

// update changes the number of waiting requests, and returns the total delay so far.
func (d *Delays) update(change int) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	if d.waiting > 0 {
		d.sum += now.Sub(d.since)
	}
	d.waiting, d.since = d.waiting+change, now
	return d.sum
}

type delaysKey struct{}

// Excuse returns a context under which WithTimeout does not count the delays.
func (d *Delays) Excuse(ctx context.Context) context.Context {
	return context.WithValue(ctx, delaysKey{}, d)
}

// Clock measures how long a broker takes. It stops while the request budget holds requests back, and between StopClocks and its
// result, so that a broker is never blamed for a request that it has not received. franz-go does not reveal which requests are
// queued behind one that the budget delays, so every such delay counts.
type Clock struct {
	outer  *Clock
	began  time.Time
	budget *Delays       // nil without a request budget
	before time.Duration // the budget's delays when the clock started
	stops  Delays
}

type clockKey struct{}

// StartClock returns a running Clock, and the context for the requests that it measures.
func StartClock(ctx context.Context) (context.Context, *Clock) {
	c := &Clock{began: time.Now()}
	c.outer, _ = ctx.Value(clockKey{}).(*Clock)
	if budget, isLimited := ctx.Value(delaysKey{}).(*Delays); isLimited {
		c.budget, c.before = budget, budget.update(0)
	}
	return context.WithValue(ctx, clockKey{}, c), c
}

// Elapsed returns the time for which the clock has run.
func (c *Clock) Elapsed() time.Duration {
	elapsed := time.Since(c.began) - c.stops.update(0)
	if c.budget != nil {
		elapsed -= c.budget.update(0) - c.before
	}
	return max(0, elapsed)
}

// StopClocks stops the clocks and timeouts of a context, until resume is called.
func StopClocks(ctx context.Context) (resume func()) {
	innermost, _ := ctx.Value(clockKey{}).(*Clock)
	for c := innermost; c != nil; c = c.outer {
		c.stops.Begin()
	}
	return func() {
		for c := innermost; c != nil; c = c.outer {
			c.stops.End()
		}
	}
}

// minExtension limits how often a timeout is checked while its clock is stopped.
const minExtension = 100 * time.Millisecond

// WithTimeout is like context.WithTimeout, but measures the time with a Clock. franz-go's own read timeout, which starts when a
// request is written, still ends a request that hangs.
func WithTimeout(parent context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	parent, clock := StartClock(parent)
	ctx, cancel := context.WithCancelCause(parent)
	timer := time.AfterFunc(timeout, func() {
		for {
			left := timeout - clock.Elapsed()
			if left <= 0 {
				cancel(context.DeadlineExceeded)
			}
			select {
			case <-ctx.Done():
				return
			case <-time.After(max(left, minExtension)):
			}
		}
	})
	return expiring{ctx}, func() {
		timer.Stop()
		cancel(nil)
	}
}

// expiring reports its expiry like a context with a deadline.
type expiring struct{ context.Context }

func (c expiring) Err() error {
	if context.Cause(c.Context) == context.DeadlineExceeded {
		return context.DeadlineExceeded
	}
	return c.Context.Err()
}
