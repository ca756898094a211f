package manybrokers

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

// network delays, counts and drops what kraftside sends to brokers.
type network struct {
	*kfake.VirtualNetwork
	latency time.Duration

	mu      sync.Mutex
	frozen  string // the address of a broker that accepts connections, but never responds
	traffic map[string]*traffic
	total   traffic
}

type traffic struct{ requests, dials, open, mostOpen int }

func (n *network) count(address string, change func(*traffic)) (isFrozen bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.traffic[address] == nil {
		n.traffic[address] = new(traffic)
	}
	for _, t := range []*traffic{n.traffic[address], &n.total} {
		change(t)
		t.mostOpen = max(t.mostOpen, t.open)
	}
	return address == n.frozen
}

// take returns the traffic since the previous call: the highest figures of any broker, their sum, and the busiest broker.
func (n *network) take() (most, total traffic, busiest string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for address, t := range n.traffic {
		if t.requests > most.requests {
			most.requests, busiest = t.requests, address
		}
		most.dials, most.mostOpen, *t = max(most.dials, t.dials), max(most.mostOpen, t.mostOpen), traffic{open: t.open}
	}
	total, n.total = n.total, traffic{open: n.total.open}
	return most, total, busiest
}

func (n *network) freeze(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.frozen = address
}

func (n *network) DialContext(ctx context.Context, protocol, address string) (net.Conn, error) {
	if err := pause.For(ctx, n.latency); err != nil {
		return nil, err
	}
	inner, err := n.VirtualNetwork.DialContext(ctx, protocol, address)
	if err != nil {
		return nil, err
	}
	n.count(address, func(t *traffic) { t.dials, t.open = t.dials+1, t.open+1 })
	c := &conn{Conn: inner, network: n, address: address, sent: make(chan packet, 64), closed: make(chan struct{})}
	go c.deliver()
	return c, nil
}

type conn struct {
	net.Conn
	network *network
	address string
	sent    chan packet
	closed  chan struct{}
	closing sync.Once
}

type packet struct {
	data []byte
	due  time.Time
}

func (c *conn) Write(p []byte) (int, error) {
	if isFrozen := c.network.count(c.address, func(t *traffic) { t.requests++ }); !isFrozen {
		c.sent <- packet{slices.Clone(p), time.Now().Add(c.network.latency)}
	}
	return len(p), nil
}

func (c *conn) deliver() {
	for {
		select {
		case p := <-c.sent:
			<-time.After(time.Until(p.due))
			_, _ = c.Conn.Write(p.data) // the client sees a closed connection when it reads
		case <-c.closed:
			return
		}
	}
}

func (c *conn) Close() error {
	c.closing.Do(func() {
		c.network.count(c.address, func(t *traffic) { t.open-- })
		close(c.closed)
	})
	return c.Conn.Close()
}
