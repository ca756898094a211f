package kafkaclient

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/facts/readings"
)

// Attempt is the result of one attempt to reach a listener.
type Attempt struct {
	At          time.Time
	State       readings.State
	Certificate readings.Validity
	// IsRejected is set if the handshake failed because the certificate has expired.
	IsRejected bool
}

// maxAttempts bounds the remembered addresses. Brokers that advertise pod IPs leave old ones behind.
const maxAttempts = 4096

// attempts holds the result of the last regular connection to each address.
type attempts struct {
	mu        sync.Mutex
	byAddress map[string]Attempt
}

func (a *attempts) note(address string, result Attempt) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byAddress == nil || len(a.byAddress) >= maxAttempts {
		a.byAddress = make(map[string]Attempt)
	}
	result.At = time.Now()
	a.byAddress[address] = result
}

// LastAttempt returns the result of the last call of Dial for an address, or zero. Its state is never Responds, because Dial
// sends no request.
func (a *Access) LastAttempt(address string) Attempt {
	a.attempts.mu.Lock()
	defer a.attempts.mu.Unlock()
	return a.attempts.byAddress[address]
}

// UsesTLS reports whether Dial starts a TLS handshake.
func (a *Access) UsesTLS() bool { return a.security.TLS.Enabled == config.On }

// probeTimeout limits each of a probe's two steps.
const probeTimeout = 4 * time.Second

var (
	// errProbed ends a probe's connection once it has shown what it can.
	errProbed   = errors.New("the probe is complete")
	errNotKafka = errors.New("the response is not a Kafka response")
)

// Probe checks whether a listener responds, with one connection. It sends ApiVersions, which needs no SASL authentication.
// An open connection is not enough, because a proxy accepts connections and TLS handshakes even if its broker is down.
// limit may be nil.
func (a *Access) Probe(ctx context.Context, address string, usesTLS bool, limit *Budget) Attempt {
	var result Attempt
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		result = a.probe(ctx, address, usesTLS)
		return nil, errProbed
	}
	if limit != nil {
		dial = limit.Limit(dial)
	}
	_, _ = dial(ctx, "tcp", address) // the result stays zero if ctx ends first
	if ctx.Err() != nil {
		return Attempt{}
	}
	result.At = time.Now()
	return result
}

func (a *Access) probe(ctx context.Context, address string, usesTLS bool) (result Attempt) {
	connecting, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conn, err := a.Connect(connecting, "tcp", address)
	if err != nil {
		return Attempt{State: stateOfDial(err)}
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(probeTimeout)) // if the connection is closed, the next call fails too
	if usesTLS {
		return a.probeTLS(conn, address)
	}
	return Attempt{State: stateOfExchange(exchangeVersions(conn))}
}

// probeTLS closes the connection if the server requests a client certificate that the probe must not present. A broker logs an alert
// or a missing client certificate as a failed authentication, but not a closed connection (SslTransportLayer.handshake).
func (a *Access) probeTLS(conn net.Conn, address string) Attempt {
	host, _, _ := net.SplitHostPort(address) // Connect has accepted the address
	var server tls.ConnectionState
	needsCertificate := false
	secured := tls.Client(conn, &tls.Config{
		MinVersion: tls.VersionTLS12, ServerName: host,
		InsecureSkipVerify: true, // ApiVersions holds no secret, and the listener may be meant for clients that trust another CA
		VerifyConnection: func(s tls.ConnectionState) error {
			server = s
			return nil
		},
		GetClientCertificate: func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			needsCertificate = true
			if regular := a.regularTLS(address); regular != nil && regular.VerifyConnection(server) == nil {
				return regular.GetClientCertificate(request)
			}
			conn.Close()
			return nil, errProbed
		},
	})
	state := stateOfExchange(exchangeVersions(secured))
	if needsCertificate && state == readings.Closes { // the server may have rejected the certificate
		state = readings.Accepts
	}
	return Attempt{State: state, Certificate: validityOf(server.PeerCertificates)}
}

// regularTLS returns the configuration with which Dial presents a client certificate at an address. It returns nil if there is no such
// certificate, or if kraftside does not use that address.
func (a *Access) regularTLS(address string) *tls.Config {
	if !a.UsesTLS() || a.LastAttempt(address).At.IsZero() {
		return nil
	}
	c, err := a.clientTLS(address)
	if err != nil || c.GetClientCertificate == nil {
		return nil
	}
	return c
}

// validityOf ignores the expiry of a CA certificate in the chain. A client may know another path to a root, as during the renewal of a CA.
func validityOf(chain []*x509.Certificate) readings.Validity {
	if len(chain) == 0 {
		return readings.Validity{}
	}
	return readings.Validity{NotBefore: chain[0].NotBefore.UnixMilli(), NotAfter: chain[0].NotAfter.UnixMilli()}
}

func exchangeVersions(conn net.Conn) error {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version = 3
	req.ClientSoftwareName = softwareName
	req.ClientSoftwareVersion = "0"
	if _, err := conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(softwareName)).AppendRequest(nil, req, 0)); err != nil {
		return err
	}
	var size, correlationID uint32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return err
	}
	if size > maxAPIVersionsSize || binary.Read(conn, binary.BigEndian, &correlationID) != nil || correlationID != 0 {
		return errNotKafka
	}
	const correlationIDSize = 4
	_, _ = io.CopyN(io.Discard, conn, int64(size)-correlationIDSize) // the server has responded, whatever follows
	return nil
}

// stateOfDial classifies the error of a TCP connection attempt.
func stateOfDial(err error) readings.State {
	lookup, isLookup := errors.AsType[*net.DNSError](err)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return readings.Refuses
	case isLookup && lookup.IsNotFound:
		return readings.UnknownHost
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.EADDRNOTAVAIL), errors.Is(err, context.Canceled):
		return "" // the limit is this process's own
	}
	return readings.Unreachable
}

// stateOfExchange classifies the result of the first exchange on a connection.
func stateOfExchange(err error) readings.State {
	timeout, isNet := errors.AsType[net.Error](err)
	isEOF := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.ErrClosedPipe)
	switch {
	case err == nil:
		return readings.Responds
	case isNet && timeout.Timeout():
		return readings.Hangs
	case isEOF, errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return readings.Closes
	}
	return readings.Accepts // such as a TLS alert, which a proxy may have sent
}

// attemptOf describes a regular TLS handshake, in which the server has shown the given certificate.
func attemptOf(certificate readings.Validity, err error) Attempt {
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	hasExpired := certificate.NotAfter != 0 && certificate.NotAfter < time.Now().UnixMilli()
	return Attempt{
		State: readings.Accepts, Certificate: certificate,
		IsRejected: isInvalid && invalid.Reason == x509.Expired && hasExpired,
	}
}
