package web

import (
	"crypto/tls"
	"errors"

	"github.com/kraftside/kraftside/internal/platform/reload"
	"github.com/kraftside/kraftside/internal/serve/tokentls"
)

var errTLSFiles = errors.New("http.tls: set both the certificate and its key; a client CA also requires both")

func (g *guard) openTLS(f TLSFiles) (err error) {
	if (f.Cert == "") != (f.Key == "") || f.Cert == "" && f.ClientCA != "" {
		return errTLSFiles
	}
	if f.Cert != "" {
		g.keyPair, err = reload.Open(reload.KeyPair, f.Cert, f.Key)
	}
	if err == nil && f.ClientCA != "" {
		g.clientCA, err = reload.Open(reload.Pool, f.ClientCA)
	}
	return err
}

// serverTLS returns the server's TLS configuration, or nil if there is no certificate. Each connection uses the current
// contents of the files. A client certificate is optional, since health checks and metrics are public, but it must be
// valid if presented.
func (g *guard) serverTLS() *tls.Config {
	if g.keyPair == nil {
		return nil
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if tokentls.IsRequested(hello.ServerName) {
				return g.keys().ServerConfig(hello.ServerName)
			}
			c := &tls.Config{
				MinVersion:   tls.VersionTLS12,
				Certificates: []tls.Certificate{*g.keyPair.Get()},
				NextProtos:   []string{"h2", "http/1.1"},
			}
			if g.clientCA != nil {
				c.ClientAuth, c.ClientCAs = tls.VerifyClientCertIfGiven, g.clientCA.Get()
			}
			return c, nil
		},
	}
}

// clientTLS returns the TLS configuration for requests to peers without a token. A certificate must be configured. Peers
// share this sidecar's configuration, so their certificates are verified against the client CA if there is one, and otherwise
// against the system roots. The sidecar presents its own certificate as the client certificate.
func (g *guard) clientTLS() *tls.Config {
	c := &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return g.keyPair.Get(), nil
		},
	}
	if g.clientCA != nil {
		c.RootCAs = g.clientCA.Get()
	}
	return c
}
