// Package proxy forwards loopback connections in tests, so that a test can observe them or cut them.
package proxy

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Proxy is a set of listeners whose connections are cut together. It is safe for concurrent use.
type Proxy struct {
	// Source, if not nil, is the loopback address from which servers see the connections come. Set it before listening.
	Source net.Addr
	// Latency is added to each round trip, and HidesControllers makes Kafka report that the client lacks CLUSTER_ACTION. Set them
	// before listening.
	Latency          time.Duration
	HidesControllers bool
	// TLS, if not nil, makes the proxy the TLS server of its clients. Set it before listening.
	TLS *tls.Config

	t            testing.TB
	extraLatency atomic.Int64 // see Delay

	mu      sync.Mutex
	changed *sync.Cond // signaled when stalls or stalled changes
	stalls  int        // calls to Stall that have not been healed
	resets  int        // calls to Reset that have not been healed
	stalled []byte     // the client ID of StallClient, or nil
	conns   map[net.Conn]bool
	ports   map[int32]int32 // maps a Kafka server's port to the proxy's
	errs    []error
	traffic Traffic
}

// Traffic describes what has passed through a Proxy.
type Traffic struct {
	// Bytes counts both directions.
	Bytes int64
	// Opened is the number of new connections, and MostOpen the most that were open at one time.
	Opened, MostOpen int
}

// TakeTraffic returns the traffic since the previous call.
func (p *Proxy) TakeTraffic() Traffic {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := p.traffic
	p.traffic = Traffic{MostOpen: len(p.conns)}
	return t
}

// New returns a Proxy without listeners. Its listeners and connections are closed when the test ends.
func New(t testing.TB) *Proxy {
	p := &Proxy{t: t, conns: map[net.Conn]bool{}, ports: map[int32]int32{}}
	p.changed = sync.NewCond(&p.mu)
	t.Cleanup(func() {
		p.Reset()
		p.mu.Lock()
		defer p.mu.Unlock()
		require.Empty(t, p.errs, "messages that the proxy cannot decode")
	})
	return p
}

// TCP listens on address and forwards each connection to server unchanged.
func (p *Proxy) TCP(address, server string) {
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // either side may disconnect at any time
		to.Close()
	}
	p.listen(address, server, func(client, server net.Conn) {
		go pipe(client, server)
		pipe(server, client)
	})
}

// Stall holds back all traffic until heal is called, like a network that drops packets.
func (p *Proxy) Stall() (heal func()) {
	p.add(&p.stalls, 1)
	return func() { p.add(&p.stalls, -1) }
}

// StallClient is like Stall, but holds back only the Kafka requests whose client ID contains id. Calls must not overlap.
func (p *Proxy) StallClient(id string) (heal func()) {
	set := func(id []byte) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.stalled = id
		p.changed.Broadcast()
	}
	set([]byte(id))
	return func() { set(nil) }
}

// Reset closes all connections, and closes new connections immediately until heal is called.
func (p *Proxy) Reset() (heal func()) {
	p.add(&p.resets, 1)
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		c.Close()
	}
	return func() { p.add(&p.resets, -1) }
}

func (p *Proxy) add(counter *int, n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	*counter += n
	p.changed.Broadcast()
}

// listen calls forward for each connection to address, and returns the address that it listens on.
func (p *Proxy) listen(address, server string, forward func(client, server net.Conn)) string {
	l, err := net.Listen("tcp", address)
	require.NoError(p.t, err)
	p.t.Cleanup(func() { require.NoError(p.t, l.Close()) })
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			go p.serve(client, server, forward)
		}
	}()
	return l.Addr().String()
}

func (p *Proxy) serve(client net.Conn, address string, forward func(client, server net.Conn)) {
	if p.Latency > 0 {
		client = withLatency(client, p.latency)
	}
	if p.TLS != nil {
		client = tls.Server(client, p.TLS)
	}
	defer client.Close()
	p.awaitFlow()
	p.mu.Lock()
	refused := p.resets > 0
	p.conns[client] = true
	p.traffic.Opened, p.traffic.MostOpen = p.traffic.Opened+1, max(p.traffic.MostOpen, len(p.conns))
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.conns, client)
	}()
	if refused {
		return
	}
	server, err := (&net.Dialer{LocalAddr: p.Source}).Dial("tcp", address)
	if err != nil {
		return // the client sees the server as down
	}
	defer server.Close()
	forward(stallable{client, p}, stallable{server, p})
}

// awaitFlow blocks while the proxy is stalled.
func (p *Proxy) awaitFlow() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.stalls > 0 {
		p.changed.Wait()
	}
}

// stallable is a connection that delivers nothing that it reads, not even an error, while its proxy is stalled.
type stallable struct {
	net.Conn
	proxy *Proxy
}

func (c stallable) Read(b []byte) (int, error) {
	defer c.proxy.awaitFlow()
	n, err := c.Conn.Read(b)
	c.proxy.mu.Lock()
	defer c.proxy.mu.Unlock()
	c.proxy.traffic.Bytes += int64(n)
	for c.proxy.stalled != nil && bytes.Contains(b[:n], c.proxy.stalled) {
		c.proxy.changed.Wait()
	}
	return n, err
}
