package tokentls

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"sync"
)

// Serve is like server.Serve, but also accepts TLS with one of the current keys on the same listener. It sets Request.TLS
// for such connections, by replacing the server's Handler and ConnContext.
func Serve(server *http.Server, l net.Listener, keys func() Keys) error {
	type connKey struct{}
	handler := server.Handler
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(ctx, connKey{}, c)
	}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if secured, is := r.Context().Value(connKey{}).(*conn).stream.(*tls.Conn); is {
			r = r.WithContext(r.Context())
			r.TLS = new(secured.ConnectionState())
		}
		handler.ServeHTTP(w, r)
	})
	return server.Serve(listener{l, &tls.Config{
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if !IsRequested(hello.ServerName) {
				// Respond as a plain HTTP server does, from which clients conclude that they need an http:// URL.
				_, _ = io.WriteString(hello.Conn, "HTTP/1.1 400 Bad Request\r\n\r\n") // the handshake fails either way
			}
			return keys().ServerConfig(hello.ServerName)
		},
	}})
}

type listener struct {
	net.Listener
	config *tls.Config
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &conn{Conn: c, config: l.config}, nil
}

// conn is a connection that uses TLS if its first byte starts a handshake. It decides on the first Read or Write, and not
// in Accept, so that a silent client delays nobody and is subject to the HTTP server's timeouts.
type conn struct {
	net.Conn
	config *tls.Config

	detect sync.Once
	stream net.Conn
	err    error // from reading the first byte
}

// handshakeRecord is the type of the first TLS record. No HTTP request starts with this byte.
const handshakeRecord = 22

func (c *conn) open() (net.Conn, error) {
	c.detect.Do(func() {
		first := make([]byte, 1)
		if _, c.err = io.ReadFull(c.Conn, first); c.err != nil {
			return
		}
		c.stream = &rewound{c.Conn, first}
		if first[0] == handshakeRecord {
			c.stream = tls.Server(c.stream, c.config)
		}
	})
	return c.stream, c.err
}

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	stream, err := c.open()
	if err != nil {
		return 0, err
	}
	return stream.Read(b)
}

// Write implements net.Conn.
func (c *conn) Write(b []byte) (int, error) {
	stream, err := c.open()
	if err != nil {
		return 0, err
	}
	return stream.Write(b)
}

// CloseWrite lets net/http deliver an error response before it closes a connection with an unread request body.
func (c *conn) CloseWrite() error {
	if tcp, is := c.Conn.(*net.TCPConn); is {
		return tcp.CloseWrite()
	}
	return nil
}

// rewound is a connection that returns the bytes that were already read from it again.
type rewound struct {
	net.Conn
	unread []byte
}

// Read implements net.Conn.
func (r *rewound) Read(b []byte) (int, error) {
	if len(r.unread) == 0 {
		return r.Conn.Read(b)
	}
	n := copy(b, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}
