//go:build unix

package peers

import (
	"net"
	"sync"
	"sync/atomic"
)

// traffic counts what one sidecar serves to its peers. Bytes are counted in both directions.
type traffic struct {
	requests, bytes, metadataBytes atomic.Int64
	accepted, open                 atomic.Int64 // connections
}

type countingListener struct {
	net.Listener
	*traffic
}

func (l countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.accepted.Add(1)
	l.open.Add(1)
	return &countingConn{Conn: conn, traffic: l.traffic}, nil
}

type countingConn struct {
	net.Conn
	*traffic
	closed sync.Once
}

func (c *countingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.bytes.Add(int64(n))
	return n, err
}

func (c *countingConn) Write(b []byte) (int, error) {
	c.bytes.Add(int64(len(b)))
	return c.Conn.Write(b)
}

func (c *countingConn) Close() error {
	c.closed.Do(func() { c.open.Add(-1) })
	return c.Conn.Close()
}
