package kafkaclient

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/requests/inflight"
)

const (
	// These are the automatic limits for a small cluster, and the two rates are also the most that any one broker gets. They
	// are below the quotas of the smallest hosted plans.
	baseRequestsPerSecond = 50
	baseDialsPerSecond    = 4
	baseConnections       = 16

	// These size the automatic limits for a larger cluster. A broker gets a connection each for fetching, polling, optional
	// requests, share group offsets and share state.
	requestsPerBroker    = 15
	connectionsPerBroker = 5

	// bytesPerRequest is the response size that counts as one more request.
	bytesPerRequest = 64 << 10

	evictInterval = 100 * time.Millisecond
)

// Dialer opens a connection, like Access.Dial.
type Dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Budget limits the combined request rate and the number of connections of several clients. A large response counts as
// several requests, and a request over the limit is delayed. A connection over the limit waits for its turn, and then
// replaces an idle one, which franz-go reopens on its next use without failing the request. A Budget is safe for concurrent use.
type Budget struct {
	// Delays lets timeouts exclude the time that requests wait for the budget.
	Delays inflight.Delays

	fixedRequests, fixedConnections int           // 0 if the limit is automatic
	turn                            chan struct{} // held by the dial that is next
	freed                           chan struct{} // signals that a connection was closed

	mu          sync.Mutex
	brokers     int
	combined    rates
	byAddress   map[string]rates
	used, limit int // connections, including those that are being opened
	open        map[*budgetConn]struct{}
	isWanted    bool // a dial found no idle connection to replace
}

type rates struct{ requests, dials *rate.Limiter }

// NewBudget returns a Budget with the given limits. A limit of 0 is automatic: it grows with the number of brokers.
func NewBudget(requestsPerSecond, connections int) *Budget {
	b := &Budget{
		fixedRequests: requestsPerSecond, fixedConnections: connections, turn: make(chan struct{}, 1),
		freed: make(chan struct{}, 1), byAddress: make(map[string]rates), open: make(map[*budgetConn]struct{}),
		combined: rates{
			rate.NewLimiter(rate.Limit(requestsPerSecond), max(1, requestsPerSecond/2)),
			rate.NewLimiter(baseDialsPerSecond, connections),
		},
	}
	b.Grow(1)
	return b
}

// Grow sizes the automatic limits for a number of brokers. They never shrink, because brokers that are down usually return.
func (b *Budget) Grow(brokers int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if brokers <= b.brokers {
		return
	}
	b.brokers, b.limit = brokers, cmp.Or(b.fixedConnections, max(baseConnections, connectionsPerBroker*brokers))
	if perSecond := max(baseRequestsPerSecond, requestsPerBroker*brokers); b.fixedRequests == 0 {
		b.combined.requests = rate.NewLimiter(rate.Limit(perSecond), perSecond)
	}
	if b.fixedConnections == 0 {
		b.combined.dials = rate.NewLimiter(rate.Limit(max(baseDialsPerSecond, brokers)), b.limit)
	}
}

// ratesFor returns the limits for one broker and for all brokers. An explicit limit applies only to their sum.
func (b *Budget) ratesFor(address string) (own, combined rates) {
	b.mu.Lock()
	defer b.mu.Unlock()
	own, exists := b.byAddress[address]
	if exists {
		return own, b.combined
	}
	own = rates{rate.NewLimiter(rate.Inf, 0), rate.NewLimiter(rate.Inf, 0)}
	if b.fixedRequests == 0 {
		own.requests = rate.NewLimiter(baseRequestsPerSecond, baseRequestsPerSecond)
	}
	if b.fixedConnections == 0 {
		own.dials = rate.NewLimiter(baseDialsPerSecond, baseConnections)
	}
	if len(b.byAddress) > baseConnections*b.brokers { // brokers that advertise pod IPs leave old addresses behind
		clear(b.byAddress)
	}
	b.byAddress[address] = own
	return own, b.combined
}

// wait waits until a rate limit allows one more event.
func (b *Budget) wait(ctx context.Context, limit *rate.Limiter) error {
	delay := limit.Reserve().Delay()
	if delay == 0 {
		return nil
	}
	b.Delays.Begin()
	defer b.Delays.End()
	return pause.For(ctx, delay)
}

// Limit returns a Dialer whose connections count toward the budget.
func (b *Budget) Limit(dial Dialer) Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := b.reserve(ctx, address); err != nil {
			return nil, fmt.Errorf("wait for a connection within poll.max-connections: %w", err)
		}
		conn, err := dial(ctx, network, address)
		if err != nil {
			b.release()
			return nil, err
		}
		c := newBudgetConn(conn, b, address)
		b.mu.Lock()
		defer b.mu.Unlock()
		b.open[c] = struct{}{}
		return c, nil
	}
}

// reserve waits until another connection may be opened, and counts it. Dials take turns, so that no broker is starved.
func (b *Budget) reserve(ctx context.Context, address string) error {
	own, combined := b.ratesFor(address)
	if err := b.wait(ctx, own.dials); err != nil {
		return err
	}
	select {
	case b.turn <- struct{}{}:
		defer func() { <-b.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := b.wait(ctx, combined.dials); err != nil {
		return err
	}
	b.Delays.Begin()
	defer b.Delays.End()
	for !b.take() {
		b.evictIdle()
		select {
		case <-b.freed:
		case <-time.After(evictInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// take counts one more connection if the limit allows it.
func (b *Budget) take() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.isWanted = b.used >= b.limit; !b.isWanted {
		b.used++
	}
	return !b.isWanted
}

func (b *Budget) release() {
	b.mu.Lock()
	b.used--
	b.mu.Unlock()
	select {
	case b.freed <- struct{}{}:
	default: // the signal is already pending
	}
}

// evictIdle closes the connection that has been idle longest, if a dial is waiting for its place.
func (b *Budget) evictIdle() {
	b.mu.Lock()
	var oldest *budgetConn
	if b.isWanted {
		for c := range b.open {
			if c.isIdle() && (oldest == nil || c.wantedUntil().Before(oldest.wantedUntil())) {
				oldest = c
			}
		}
		delete(b.open, oldest) // under the lock, so that no request is written in between
		b.isWanted = oldest == nil
	}
	b.mu.Unlock()
	if oldest != nil {
		_ = oldest.release() // no response is outstanding
	}
}
