package web

import (
	"context"
	"net"
	"net/http"
	"sync"
	"testing"

	"github.com/kraftside/kraftside/internal/serve/tokentls"
)

// memoryServer serves in-memory connections, so that tests can use simulated time.
type memoryServer struct {
	conns  chan net.Conn
	closed chan struct{}
	close  func()
}

func newMemoryServer(tb testing.TB, keys func() tokentls.Keys, h http.Handler) *memoryServer {
	m := &memoryServer{conns: make(chan net.Conn), closed: make(chan struct{})}
	m.close = sync.OnceFunc(func() { close(m.closed) })
	server := &http.Server{Handler: h}
	var serving sync.WaitGroup
	serving.Go(func() { _ = tokentls.Serve(server, m, keys) }) // the error only reports that the server was closed
	tb.Cleanup(func() {
		_ = server.Close() // any error concerns connections that are no longer in use
		serving.Wait()
	})
	return m
}

// dial connects to the server.
func (m *memoryServer) dial(ctx context.Context) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case m.conns <- server:
		return client, nil
	case <-m.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Accept implements net.Listener.
func (m *memoryServer) Accept() (net.Conn, error) {
	select {
	case c := <-m.conns:
		return c, nil
	case <-m.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (m *memoryServer) Close() error {
	m.close()
	return nil
}

// Addr implements net.Listener.
func (m *memoryServer) Addr() net.Addr { return &net.UnixAddr{Name: "memory", Net: "memory"} }
