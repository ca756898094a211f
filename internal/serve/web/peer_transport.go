package web

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/serve/tokentls"
)

// maxIdlePerPeer is the number of connections to a peer that are kept for reuse. Several periodic tasks query a peer
// concurrently, and each new connection costs a TLS handshake.
const maxIdlePerPeer = 4

// peerTransport pools the connections to peers. A connection stays bound to the token of its handshake, so the pool is
// replaced when the token changes. peerTransport is safe for concurrent use.
type peerTransport struct {
	client *client

	mu   sync.Mutex
	key  *tokentls.Key // nil without a token
	pool *http.Transport
}

// RoundTrip implements http.RoundTripper.
func (t *peerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	return t.current().RoundTrip(r)
}

// CloseIdleConnections is called by the http.Client method of the same name.
func (t *peerTransport) CloseIdleConnections() { t.current().CloseIdleConnections() }

func (t *peerTransport) current() *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	var key *tokentls.Key
	if keys := t.client.guard.keys(); len(keys) > 0 {
		key = keys[0]
	}
	if t.pool != nil && key == t.key {
		return t.pool
	}
	if t.pool != nil {
		t.pool.CloseIdleConnections()
	}
	t.key, t.pool = key, &http.Transport{
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return t.client.connect(ctx, address, key)
		},
		DisableCompression:  true,
		MaxIdleConnsPerHost: maxIdlePerPeer,
		IdleConnTimeout:     30 * time.Second,
	}
	return t.pool
}

var (
	errNoOwnToken = errors.New("not queried, because this sidecar has no token; give all sidecars the same http.token-file")
	errOtherToken = errors.New("its sidecar has another token, or none; give all sidecars the same http.token-file")
	errUnsecured  = errors.New("its sidecar cannot encrypt the connection with the token, so it runs kraftside 0.6.0 or earlier, " +
		"or is not kraftside; upgrade all sidecars to the same release")
)

// handshakeTimeout limits the TLS handshake with a peer. net/http continues to dial after the request has timed out.
const handshakeTimeout = 10 * time.Second

// connect opens a connection to a peer, and secures it with the token's key or else with the configured certificate.
// Requests name groups and topics, so without either it returns only a connection that stays on this host, unless
// anonymous access makes the names public.
func (c *client) connect(ctx context.Context, address string, key *tokentls.Key) (net.Conn, error) {
	conn, err := c.dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	hasTokenFile := c.guard.tokens != nil
	switch {
	case key != nil:
		return secureWithToken(ctx, conn, key)
	case !hasTokenFile && c.guard.keyPair != nil:
		return c.secureWithCertificate(ctx, conn, address)
	case !hasTokenFile && (c.guard.anonymous || isOnLoopback(conn)):
		return conn, nil
	}
	_ = conn.Close() // it only showed that the peer is listening
	return nil, errNoOwnToken
}

func isOnLoopback(conn net.Conn) bool {
	remote, isTCP := conn.RemoteAddr().(*net.TCPAddr)
	return isTCP && remote.IP.IsLoopback()
}

func secureWithToken(ctx context.Context, conn net.Conn, key *tokentls.Key) (net.Conn, error) {
	secured, err := key.Client(ctx, conn)
	switch {
	case errors.Is(err, tokentls.ErrOtherToken):
		return nil, errOtherToken
	case errors.Is(err, tokentls.ErrUnsupported):
		return nil, errUnsecured
	}
	return secured, err
}

// secureWithCertificate uses the current contents of the certificate files.
func (c *client) secureWithCertificate(ctx context.Context, conn net.Conn, address string) (_ net.Conn, err error) {
	config := c.guard.clientTLS()
	if config.ServerName, _, err = net.SplitHostPort(address); err == nil {
		secured := tls.Client(conn, config)
		if err = secured.HandshakeContext(ctx); err == nil {
			return secured, nil
		}
	}
	return nil, errors.Join(err, conn.Close())
}
