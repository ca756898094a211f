// Package tokentls turns a shared token into mutual TLS, so that the token itself is never sent.
//
// Both sides derive the same Ed25519 key from the token, and present a self-signed certificate for it. Each accepts only
// that public key, and the TLS 1.3 handshake proves that the other side holds the private key. Names, issuers and
// validity periods play no part, so there is nothing to issue or renew, and clocks may differ.
//
// A server may have several tokens. The client selects one with its server name (SNI), which is a hash of the public key.
// An eavesdropper can test guesses against that hash, so the derivation is slow, and tokens should be random.
package tokentls

import (
	"context"
	"crypto/ed25519"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
)

// These constants are part of the protocol between releases.
const (
	salt       = "kraftside token TLS 1"
	iterations = 100_000
	nameSuffix = ".token.kraftside.invalid"
)

// Key is the identity that a token yields. It is safe for concurrent use.
type Key struct {
	identity func() (*identity, error)
}

type identity struct {
	name        string
	public      ed25519.PublicKey
	certificate tls.Certificate
}

// NewKey returns a token's key. The derivation takes tens of milliseconds, and happens on first use.
func NewKey(token string) *Key {
	return &Key{identity: sync.OnceValues(func() (*identity, error) { return derive(token) })}
}

func derive(token string) (*identity, error) {
	seed, err := pbkdf2.Key(sha256.New, token, []byte(salt), iterations, ed25519.SeedSize)
	if err != nil {
		return nil, fmt.Errorf("derive a key from the token: %w", err)
	}
	private := ed25519.NewKeyFromSeed(seed)
	public := private.Public().(ed25519.PublicKey)
	template := new(x509.Certificate)
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return nil, fmt.Errorf("derive a certificate from the token: %w", err)
	}
	digest := sha256.Sum256(public)
	return &identity{
		name: hex.EncodeToString(digest[:16]) + nameSuffix, public: public,
		certificate: tls.Certificate{Certificate: [][]byte{certificate}, PrivateKey: private},
	}, nil
}

// isPeerOf reports whether the other side of a connection presented this identity.
func (id *identity) isPeerOf(state *tls.ConnectionState) bool {
	return len(state.PeerCertificates) > 0 && id.public.Equal(state.PeerCertificates[0].PublicKey)
}

var (
	// ErrOtherToken means that the other side supports this protocol, but does not have the token.
	ErrOtherToken = errors.New("the other side does not have the token")
	// ErrUnsupported means that the server responded without TLS, or with an ordinary certificate.
	ErrUnsupported = errors.New("the server does not support TLS with a token")
)

func (id *identity) config() *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		ServerName:             id.name,
		Certificates:           []tls.Certificate{id.certificate},
		SessionTicketsDisabled: true,
		// VerifyConnection replaces the verification of certificate chains on both sides.
		InsecureSkipVerify: true,
		ClientAuth:         tls.RequireAnyClientCert,
		VerifyConnection: func(state tls.ConnectionState) error {
			if !id.isPeerOf(&state) {
				return ErrUnsupported
			}
			return nil
		},
	}
}

// Client secures conn. It returns once the server has proved that it has the token, and closes conn if it fails.
func (k *Key) Client(ctx context.Context, conn net.Conn) (net.Conn, error) {
	id, err := k.identity()
	if err == nil {
		secured := tls.Client(conn, id.config())
		if err = secured.HandshakeContext(ctx); err == nil {
			return secured, nil
		}
	}
	_ = conn.Close() // the handshake's error is the cause
	if _, isPlain := errors.AsType[tls.RecordHeaderError](err); isPlain {
		return nil, ErrUnsupported
	}
	if alert, is := errors.AsType[*net.OpError](err); is && alert.Op == "remote error" {
		return nil, ErrOtherToken
	}
	return nil, err
}

// Keys holds the keys that a server accepts.
type Keys []*Key

// IsRequested reports whether a client that sent this server name wants to authenticate with a token.
func IsRequested(serverName string) bool { return strings.HasSuffix(serverName, nameSuffix) }

// named returns the identity that a server name selects, or nil.
func (all Keys) named(serverName string) *identity {
	if !IsRequested(serverName) {
		return nil
	}
	for _, k := range all {
		if id, err := k.identity(); err == nil && id.name == serverName {
			return id
		}
	}
	return nil
}

// ServerConfig returns the configuration for a client that sent this server name, or ErrOtherToken.
func (all Keys) ServerConfig(serverName string) (*tls.Config, error) {
	if id := all.named(serverName); id != nil {
		return id.config(), nil
	}
	return nil, ErrOtherToken
}

// Accept reports whether the client of a connection has one of the keys. state may be nil. Call it for each request, because
// a connection can outlive its token.
func (all Keys) Accept(state *tls.ConnectionState) bool {
	if state == nil {
		return false
	}
	id := all.named(state.ServerName)
	return id != nil && id.isPeerOf(state)
}
