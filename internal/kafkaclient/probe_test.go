package kafkaclient

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/facts/readings"
)

// probeOf probes an in-memory server.
func probeOf(t *testing.T, usesTLS bool, serve func(net.Conn)) Attempt {
	return probeWith(t, New("kafka", config.Security{}, "test"), usesTLS, serve)
}

func respond(with string) func(net.Conn) {
	return func(c net.Conn) {
		_, _ = c.Read(make([]byte, 1024))
		_, _ = io.WriteString(c, with)
	}
}

const emptyResponse = "\x00\x00\x00\x04\x00\x00\x00\x00"

func probeWith(t *testing.T, a *Access, usesTLS bool, serve func(net.Conn)) Attempt {
	served := make(chan struct{})
	a.Connect = func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go func() {
			defer close(served)
			defer server.Close()
			serve(server)
		}()
		return client, nil
	}
	result := a.Probe(t.Context(), "kafka-1:9092", usesTLS, NewBudget(0, 0))
	<-served
	return result
}

func TestProbeTellsFailuresApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, usesTLS := range []bool{false, true} {
			assert.Equal(t, readings.Closes, probeOf(t, usesTLS, func(net.Conn) {}).State)
			assert.Equal(t, readings.Hangs, probeOf(t, usesTLS, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }).State)
		}
		assert.Equal(t, readings.Responds, probeOf(t, false, respond(emptyResponse)).State)
		assert.Equal(t, readings.Accepts, probeOf(t, false, respond("HTTP/1.1 503 Service Unavailable\r\n\r\n")).State)

		for err, want := range map[error]readings.State{
			syscall.ECONNREFUSED: readings.Refuses, syscall.EHOSTUNREACH: readings.Unreachable, syscall.EMFILE: "",
			&net.DNSError{IsNotFound: true}: readings.UnknownHost, &net.DNSError{IsTimeout: true}: readings.Unreachable,
		} {
			a := New("kafka", config.Security{}, "test")
			a.Connect = func(context.Context, string, string) (net.Conn, error) {
				return nil, &net.OpError{Op: "dial", Err: err}
			}
			assert.Equal(t, want, a.Probe(t.Context(), "kafka-1:9092", false, nil).State, err)
		}
	})
}

func TestProbeReadsACertificateWithoutFailingAuthentication(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Unix(1000, 0), NotAfter: time.Unix(2000, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		var serverErr error
		got := probeOf(t, true, func(c net.Conn) {
			serverErr = tls.Server(c, &tls.Config{
				Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}},
				ClientAuth:   tls.RequireAnyClientCert, MaxVersion: version,
			}).Handshake()
		})
		assert.Equal(t, readings.Accepts, got.State)
		assert.Equal(t, readings.Validity{NotBefore: 1_000_000, NotAfter: 2_000_000}, got.Certificate)
		assert.Equal(t, readings.Closes, stateOfExchange(serverErr), "the server sees a closed connection, and no alert: %v", serverErr)
	}
}

func TestOnlyAKafkaResponseCountsBehindTLS(t *testing.T) {
	certificate, _, _ := newAuthority(t).sign(nil)
	for want, backend := range map[readings.State]func(net.Conn){
		readings.Responds: respond(emptyResponse), readings.Closes: respond(""), readings.Accepts: respond("HTTP/1.1 503"),
	} {
		got := probeOf(t, true, func(c net.Conn) {
			backend(tls.Server(c, &tls.Config{Certificates: []tls.Certificate{certificate}, SessionTicketsDisabled: true}))
		})
		assert.Equal(t, want, got.State)
		assert.NotZero(t, got.Certificate)
	}
}

func TestProbePresentsTheClientCertificateOnlyWhereDialDoes(t *testing.T) {
	ca, f := newAuthority(t), newFiles(t)
	_, cert, key := ca.sign(nil)
	settings := config.TLS{
		Enabled: config.On, CAText: config.Secret(ca.pem()), ServerName: "kafka", CertFile: f.write("cert", cert), KeyFile: f.write("key", key),
	}
	for name, c := range map[string]struct {
		signer   *authority
		isDialed bool
		response string
		want     readings.State
		isShown  bool
	}{
		"an address that kraftside uses":  {ca, true, emptyResponse, readings.Responds, true},
		"another address":                 {ca, false, emptyResponse, readings.Accepts, false},
		"an untrusted server":             {newAuthority(t), true, emptyResponse, readings.Accepts, false},
		"the certificate may be rejected": {ca, true, "", readings.Accepts, true},
	} {
		a, isShown := New("kafka", config.Security{TLS: settings}, "test"), false
		if c.isDialed {
			a.attempts.note("kafka-1:9092", Attempt{State: readings.Accepts})
		}
		certificate, _, _ := c.signer.sign(nil)
		got := probeWith(t, a, true, func(conn net.Conn) {
			server := tls.Server(conn, &tls.Config{
				Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true,
			})
			respond(c.response)(server)
			isShown = len(server.ConnectionState().PeerCertificates) > 0
		})
		assert.Equal(t, c.want, got.State, name)
		assert.Equal(t, c.isShown, isShown, name)
	}
}
