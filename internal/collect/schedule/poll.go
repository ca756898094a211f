package schedule

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// Backoff holds the delays after failed requests.
type Backoff struct {
	// First doubles with each consecutive failure, up to Max.
	First, Max time.Duration
	// Denied is the delay after a refusal, which brokers log. If it is 0, a refusal counts as a failure.
	Denied time.Duration
}

// After returns the delay after some consecutive failures, of which err is the last.
func (b Backoff) After(failures int, err error) time.Duration {
	const maxDoublings = 20 // which cannot overflow
	if b.Denied > 0 && refusal.IsPermanent(err) {
		return b.Denied
	}
	return min(b.First<<min(failures-1, maxDoublings), b.Max)
}

// Target is a broker to poll. A new Epoch, as after a new registration, ends the broker's backoff.
type Target struct {
	Broker kafka.NodeID
	Epoch  int64
}

// Poll sends a request to several brokers concurrently, within the budgets of their client. A broker has at most one such request
// in flight, and is skipped while it backs off after a failure. The methods must be called from one goroutine.
type Poll[R any] struct {
	Broker func(kafka.NodeID) kmsg.Requestor
	// Targets returns the brokers to poll now.
	Targets func() []Target
	Request func(ctx context.Context, broker kmsg.Requestor, id kafka.NodeID) (R, error)
	// Handle gets each result as soon as it arrives. It never runs concurrently with itself or with Targets.
	Handle  func(Target, R, error)
	Timeout time.Duration
	// Patience is how long Take waits for the responses.
	Patience time.Duration
	Backoff  Backoff

	callbacks sync.Mutex
	requests  inflight.Set[kafka.NodeID]
	failing   map[Target]failing
}

// failing is the state of a target whose last request has failed.
type failing struct {
	failures  int
	notBefore time.Time
}

// Take is the Poll's Measurement.Take.
func (p *Poll[R]) Take(ctx context.Context) {
	p.Start(ctx)
	p.requests.Collect(p.Patience)
}

// Stop is the Poll's Measurement.Stop. It waits for the requests in flight.
func (p *Poll[R]) Stop() { p.requests.Finish() }

// Start sends the requests that are due, without waiting for their responses.
func (p *Poll[R]) Start(ctx context.Context) {
	p.requests.Collect(0)
	p.callbacks.Lock()
	defer p.callbacks.Unlock()
	targets, now := p.Targets(), time.Now()
	maps.DeleteFunc(p.failing, func(t Target, f failing) bool { return now.After(f.notBefore) && !slices.Contains(targets, t) })
	for _, t := range targets {
		if !now.Before(p.failing[t].notBefore) {
			p.requests.Start(t.Broker, func() func() { return p.send(ctx, t) })
		}
	}
}

func (p *Poll[R]) send(ctx context.Context, t Target) (updateBackoff func()) {
	limited, cancel := inflight.WithTimeout(ctx, p.Timeout)
	defer cancel()
	result, err := p.Request(limited, p.Broker(t.Broker), t.Broker)
	endedAt := time.Now()
	p.callbacks.Lock()
	defer p.callbacks.Unlock()
	if ctx.Err() == nil { // a shutdown is not the broker's failure
		p.Handle(t, result, err)
	}
	return func() {
		if err == nil {
			delete(p.failing, t)
			return
		}
		if p.failing == nil {
			p.failing = make(map[Target]failing)
		}
		failures := p.failing[t].failures + 1
		p.failing[t] = failing{failures, endedAt.Add(p.Backoff.After(failures, err))}
	}
}
