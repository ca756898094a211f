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

	"github.com/kraftside/kraftside/internal/facts/testimony"
	"github.com/kraftside/kraftside/internal/process/config"
)

// probeOf probes an in-memory server.
func probeOf(t *testing.T, usesTLS bool, serve func(net.Conn)) Attempt {
	a, served := New("kafka", config.Security{}, "test"), make(chan struct{})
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
			assert.Equal(t, testimony.Closes, probeOf(t, usesTLS, func(net.Conn) {}).State)
			assert.Equal(t, testimony.Hangs, probeOf(t, usesTLS, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }).State)
		}
		assert.Equal(t, testimony.Responds, probeOf(t, false, func(c net.Conn) {
			_, _ = c.Read(make([]byte, 1024))
			_, _ = c.Write([]byte{0, 0, 0, 4, 0, 0, 0, 0})
		}).State)

		for err, want := range map[error]testimony.State{
			syscall.ECONNREFUSED: testimony.Refuses, syscall.EHOSTUNREACH: testimony.Unreachable, syscall.EMFILE: "",
			&net.DNSError{IsNotFound: true}: testimony.UnknownHost, &net.DNSError{IsTimeout: true}: testimony.Unreachable,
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
		assert.Equal(t, testimony.Responds, got.State)
		assert.Equal(t, testimony.Validity{NotBefore: 1_000_000, NotAfter: 2_000_000}, got.Certificate)
		assert.Equal(t, testimony.Closes, stateOfExchange(serverErr), "the server sees a closed connection, and no alert: %v", serverErr)
	}
}
