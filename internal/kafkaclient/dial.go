package kafkaclient

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
)

// dialTimeout limits a connection attempt, including the TLS handshake.
const dialTimeout = 10 * time.Second

// Dial opens a connection, using TLS if it is configured. It fails without connecting if the SASL credentials are
// unavailable.
func (a *Access) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := a.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	conn = &checkedConn{Conn: conn}
	if a.prefix != "kafka" {
		return conn, nil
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
	if !a.UsesTLS() {
		conn, err := a.connect(ctx, network, address)
		if err == nil {
			a.attempts.note(address, Attempt{State: readings.Accepts})
		}
		return conn, err
	}
	c, err := a.clientTLS(address)
	if err != nil {
		return nil, err
	}
	conn, err := a.connect(ctx, network, address)
	if err != nil {
		return nil, err
	}
	var certificate readings.Validity
	verify := c.VerifyConnection
	c.VerifyConnection = func(s tls.ConnectionState) error {
		certificate = validityOf(s.PeerCertificates)
		return verify(s)
	}
	secured := tls.Client(conn, c)
	err = secured.HandshakeContext(ctx)
	if certificate.NotAfter != 0 { // any other failure may be due to a wrong setting
		a.attempts.note(address, attemptOf(certificate, err))
	}
	if err != nil {
		conn.Close()
		return nil, &handshakeError{err}
	}
	return secured, nil
}

func (a *Access) connect(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := a.Connect(ctx, network, address)
	if err != nil {
		a.attempts.note(address, Attempt{State: stateOfDial(err)})
	}
	return conn, err
}
