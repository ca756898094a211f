package kafkaclient

import (
	"context"
	"encoding/binary"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// handshakePause is how long a client may take between two steps of a handshake, for example to obtain a token. Only a
	// connection whose request was canceled stays in that state for longer.
	handshakePause = 15 * time.Second
	// followUpPause is how long a caller may take to send the next of several related requests.
	followUpPause = 50 * time.Millisecond
	// maxTurn is the age at which a connection that is in constant use makes way for another.
	maxTurn = 5 * time.Second
	// metadataPreference keeps the connections that poll metadata open between polls, because all other data depends on it.
	metadataPreference = 5 * time.Second
)

// budgetConn is a connection that counts toward a Budget. It relies on franz-go writing each request in one call.
type budgetConn struct {
	net.Conn
	budget  *Budget
	address string
	opened  time.Time
	closed  context.Context
	close   context.CancelFunc

	// These fields are protected by budget.mu.
	pending       int // requests without a complete response
	used          time.Time
	pollsMetadata bool
	inHandshake   bool // the connection has not been used since it was opened, or since it last authenticated
	hasVersions   bool // an ApiVersions request has been sent
	last          kmsg.Key
	writeDeadline time.Time

	// These fields track the response that is being read.
	size      [4]byte
	sizeRead  int
	remaining int
	uncharged int // bytes that have not been counted as a request
}

func newBudgetConn(conn net.Conn, b *Budget, address string) *budgetConn {
	c := &budgetConn{Conn: conn, budget: b, address: address, opened: time.Now(), used: time.Now(), inHandshake: true}
	c.closed, c.close = context.WithCancel(context.Background())
	return c
}

// isIdle reports whether the connection can be closed without failing a request.
func (c *budgetConn) isIdle() bool {
	switch idle := time.Since(c.used); {
	case c.pending > 0:
		return false
	case c.inHandshake:
		return idle >= handshakePause
	case c.last == kmsg.ApiVersions: // the handshake repeats it if the broker is older than the client
		return idle >= time.Second
	default:
		return idle >= followUpPause || c.last == kmsg.Fetch || time.Since(c.opened) >= maxTurn
	}
}

// wantedUntil orders the idle connections for eviction.
func (c *budgetConn) wantedUntil() time.Time {
	if c.pollsMetadata {
		return c.used.Add(metadataPreference)
	}
	return c.used
}

// begin records that a request is about to be written, and reports whether the connection is still open.
func (c *budgetConn) begin(request []byte) (isOpen bool) {
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	if c.pending++; len(request) >= 6 {
		c.last = kmsg.Key(binary.BigEndian.Uint16(request[4:]))
	}
	isSASL := c.last == kmsg.SASLHandshake || c.last == kmsg.SASLAuthenticate
	c.inHandshake, c.hasVersions = isSASL || c.last == kmsg.ApiVersions && !c.hasVersions, true
	c.pollsMetadata = c.last == kmsg.Metadata || c.last == kmsg.DescribeCluster
	_, isOpen = c.budget.open[c]
	return isOpen
}

func (c *budgetConn) Write(p []byte) (int, error) {
	b, began := c.budget, time.Now()
	own, combined := b.ratesFor(c.address)
	// At most one request per connection waits here, which bounds the delay.
	if !c.begin(p) || b.wait(c.closed, own.requests) != nil || b.wait(c.closed, combined.requests) != nil {
		return 0, net.ErrClosed
	}
	if waited := time.Since(began); waited >= evictInterval {
		c.extendWriteDeadline(waited)
	}
	return c.Conn.Write(p)
}

func (c *budgetConn) SetWriteDeadline(t time.Time) error {
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	if c.writeDeadline = t; !t.After(time.Now()) { // a deadline that has passed cancels the write, and is never extended
		c.writeDeadline = time.Time{}
	}
	return c.Conn.SetWriteDeadline(t)
}

func (c *budgetConn) extendWriteDeadline(by time.Duration) {
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	if !c.writeDeadline.IsZero() {
		_ = c.Conn.SetWriteDeadline(c.writeDeadline.Add(by)) // if the connection is closed, the write fails too
	}
}

func (c *budgetConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.chargeBytes(n)
	if ended := c.responsesIn(p[:n]); ended > 0 {
		c.budget.mu.Lock()
		c.pending, c.used = c.pending-ended, time.Now()
		c.budget.mu.Unlock()
		c.budget.evictIdle() // a connection that long-polls is only idle for this moment
	}
	return n, err
}

// chargeBytes counts each bytesPerRequest of responses as one more request. Readers of logs have their own byte budgets, and
// franz-go sends their Fetch requests on separate connections.
func (c *budgetConn) chargeBytes(n int) {
	if c.uncharged += n; c.uncharged < bytesPerRequest {
		return
	}
	requests := c.uncharged / bytesPerRequest
	c.uncharged %= bytesPerRequest
	c.budget.mu.Lock()
	fetches := c.last == kmsg.Fetch
	c.budget.mu.Unlock()
	if fetches {
		return
	}
	own, combined := c.budget.ratesFor(c.address)
	for range requests { // a limiter ignores a single charge that exceeds its burst size
		own.requests.Reserve()
		combined.requests.Reserve()
	}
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
	defer c.budget.release()
	c.close()
	return c.Conn.Close()
}
