package kafkaclient

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	// dialsPerSecond is below the 5 connection attempts per second of the smallest hosted clusters.
	dialsPerSecond = 4
	// minConnectionAge protects a connection that is still authenticating from being closed as idle.
	minConnectionAge = time.Second
	evictInterval    = 100 * time.Millisecond
)

// Dialer opens a connection, like Access.Dial.
type Dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// Budget limits the combined request rate and the number of connections of several clients. A request over the limit is
// delayed. A connection over the limit replaces the one that has been idle longest, which franz-go reopens on its next
// use without failing the request. A Budget is safe for concurrent use.
type Budget struct {
	requests, dials *rate.Limiter
	slots           chan struct{} // one element per connection

	mu      sync.Mutex
	open    map[*budgetConn]struct{}
	waiting int // dials that found no idle connection to replace
}

// NewBudget returns a Budget with the given limits, which must be positive.
func NewBudget(requestsPerSecond, connections int) *Budget {
	return &Budget{
		requests: rate.NewLimiter(rate.Limit(requestsPerSecond), max(1, requestsPerSecond/2)),
		dials:    rate.NewLimiter(dialsPerSecond, connections),
		slots:    make(chan struct{}, connections),
		open:     make(map[*budgetConn]struct{}),
	}
}

// Limit returns a Dialer whose connections count toward the budget.
func (b *Budget) Limit(dial Dialer) Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := b.reserve(ctx); err != nil {
			return nil, fmt.Errorf("wait for one of the %d connections that poll.max-connections allows: %w",
				cap(b.slots), err)
		}
		conn, err := dial(ctx, network, address)
		if err != nil {
			<-b.slots
			return nil, err
		}
		c := &budgetConn{Conn: conn, budget: b, opened: time.Now()}
		b.mu.Lock()
		defer b.mu.Unlock()
		b.open[c] = struct{}{}
		return c, nil
	}
}

// reserve waits until another connection may be opened, and takes a slot for it.
func (b *Budget) reserve(ctx context.Context) error {
	if err := b.dials.Wait(ctx); err != nil {
		return err
	}
	select {
	case b.slots <- struct{}{}:
		return nil
	default:
	}
	b.addWaiting(1)
	defer b.addWaiting(-1)
	retry := time.NewTicker(evictInterval)
	defer retry.Stop()
	for {
		b.evictIdle()
		select {
		case b.slots <- struct{}{}:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-retry.C:
		}
	}
}

func (b *Budget) addWaiting(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting += n
}

// evictIdle closes the connection that has been idle longest, if the budget has no free slot for a waiting dial.
func (b *Budget) evictIdle() {
	b.mu.Lock()
	var oldest *budgetConn
	if b.waiting > cap(b.slots)-len(b.slots) {
		for c := range b.open {
			idle := c.pending == 0 && time.Since(c.opened) >= minConnectionAge
			if idle && (oldest == nil || c.used.Before(oldest.used)) {
				oldest = c
			}
		}
		delete(b.open, oldest) // under the lock, so that no request is written in between
	}
	b.mu.Unlock()
	if oldest != nil {
		_ = oldest.release() // no response is outstanding
	}
}

// budgetConn is a connection that counts toward a Budget. It relies on franz-go writing each request in one call.
type budgetConn struct {
	net.Conn
	budget *Budget
	opened time.Time

	// These fields are protected by budget.mu.
	pending int // requests without a complete response
	used    time.Time

	// These fields track the response that is being read.
	size      [4]byte
	sizeRead  int
	remaining int
}

func (c *budgetConn) Write(p []byte) (int, error) {
	b := c.budget
	b.mu.Lock()
	_, open := b.open[c]
	c.pending++
	b.mu.Unlock()
	if !open {
		return 0, net.ErrClosed
	}
	// At most one request per connection waits here, which bounds the delay.
	time.Sleep(b.requests.Reserve().Delay())
	return c.Conn.Write(p)
}

func (c *budgetConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if ended := c.responsesIn(p[:n]); ended > 0 {
		c.budget.mu.Lock()
		c.pending, c.used = c.pending-ended, time.Now()
		c.budget.mu.Unlock()
		c.budget.evictIdle() // a connection that long-polls is only idle for this moment
	}
	return n, err
}

// responsesIn consumes the next bytes of the stream, and returns the number of responses that end in them.
func (c *budgetConn) responsesIn(data []byte) (ended int) {
	for len(data) > 0 {
		var n int
		if c.sizeRead < len(c.size) {
			n = copy(c.size[c.sizeRead:], data)
			c.sizeRead += n
			c.remaining = int(binary.BigEndian.Uint32(c.size[:]))
		} else {
			n = min(c.remaining, len(data))
			c.remaining -= n
		}
		if data = data[n:]; c.sizeRead == len(c.size) && c.remaining == 0 {
			c.sizeRead = 0
			ended++
		}
	}
	return ended
}

func (c *budgetConn) Close() error {
	c.budget.mu.Lock()
	_, open := c.budget.open[c]
	delete(c.budget.open, c)
	c.budget.mu.Unlock()
	if !open {
		return nil
	}
	return c.release()
}

func (c *budgetConn) release() error {
	defer func() { <-c.budget.slots }()
	return c.Conn.Close()
}
