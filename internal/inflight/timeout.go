package inflight

import (
	"context"
	"sync"
	"time"
)

// Delays measures the time during which a request budget held back at least one request. It is safe for concurrent use.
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

// minExtension limits how often a timeout is checked while its clock is stopped.
const minExtension = 100 * time.Millisecond

// WithTimeout is like context.WithTimeout, but its clock stops while the request budget holds requests back, so that a broker is
// never blamed for a request that it has not received. franz-go does not reveal which requests are queued behind a delayed one,
// so every delay counts. Its own read timeout, which starts when a request is written, still ends a request that hangs.
func WithTimeout(parent context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	delays, isLimited := parent.Value(delaysKey{}).(*Delays)
	if !isLimited {
		return context.WithTimeout(parent, timeout)
	}
	ctx, cancel := context.WithCancelCause(parent)
	began, before := time.Now(), delays.update(0)
	timer := time.AfterFunc(timeout, func() {
		for {
			left := timeout - time.Since(began) + delays.update(0) - before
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
