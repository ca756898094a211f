package kafkaclient

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/kraftside/kraftside/internal/process/config"
)

// dialTimeout limits a connection attempt, including the TLS handshake.
const dialTimeout = 10 * time.Second

// Dial opens a connection, using TLS if it is configured. It fails without connecting if the SASL credentials are
// unavailable.
func (a *Access) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := a.dial(ctx, network, address)
	if err != nil || a.prefix != "kafka" {
		return conn, err
	}
	return &brokerConn{Conn: conn, access: a, address: address, first: []byte{}}, nil
}

func (a *Access) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if m := a.mechanism(); m != nil {
		// Preparing the first SASL message obtains the credentials, and sends nothing to the server.
		if _, _, err := m.Authenticate(ctx, address); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if a.security.TLS.Enabled != config.On {
		return a.Connect(ctx, network, address)
	}
	c, err := a.clientTLS(address)
	if err != nil {
		return nil, err
	}
	conn, err := a.Connect(ctx, network, address)
	if err != nil {
		return nil, err
	}
	secured := tls.Client(conn, c)
	if err := secured.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, &handshakeError{err}
	}
	return secured, nil
}
