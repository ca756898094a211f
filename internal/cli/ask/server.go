package ask

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/platform/textfile"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// server is a sidecar that the client is configured to query.
type server struct {
	base *url.URL
}

// parseServer parses a sidecar URL. Text without a scheme is treated as HOST:PORT.
func parseServer(text string) (*server, error) {
	whole := text
	if !strings.Contains(text, "://") {
		whole = "http://" + text
	}
	u, err := url.Parse(whole)
	switch {
	case err != nil || u.Host == "" || u.Hostname() == "":
		return nil, cli.Errorf(cli.BadUsage, "--server: invalid URL %s; expected a kraftside URL such as %s",
			humanize.Name(text), DefaultServer)
	case u.Scheme != "http" && u.Scheme != "https":
		return nil, cli.Errorf(cli.BadUsage, "--server: %s must start with http:// or https://", humanize.Name(text))
	case u.User != nil:
		// Do not print the URL, which may contain a password.
		return nil, cli.Errorf(cli.BadUsage, "--server: the URL for %s contains a username; "+
			"kraftside uses token authentication, so pass --token-file instead", humanize.Name(u.Host))
	case u.RawQuery != "" || u.Fragment != "":
		return nil, cli.Errorf(cli.BadUsage,
			"--server: %s must not have a query or fragment; remove the part starting at ? or #", humanize.Name(text))
	}
	return &server{base: u}, nil
}

// url returns the URL for a path under /v1. The path must already be escaped.
func (s *server) url(path string, q url.Values) string {
	text := s.base.Scheme + "://" + s.base.Host + strings.TrimSuffix(s.base.EscapedPath(), "/") + "/v1" + path
	if len(q) > 0 {
		text += "?" + q.Encode()
	}
	return text
}

// String returns the server's URL, for use in messages.
func (s *server) String() string { return s.base.String() }

const dialTimeout = 5 * time.Second

func newTransport(c *Config) (http.RoundTripper, error) {
	if c.Transport != nil {
		return c.Transport, nil
	}
	t := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: c.ServerName}
	if c.CAFile != "" {
		pem, err := textfile.Read(c.CAFile, maxFile)
		if err != nil {
			return nil, cli.Errorf(cli.BadUsage, "--ca-file: %w", err)
		}
		t.RootCAs = x509.NewCertPool()
		if !t.RootCAs.AppendCertsFromPEM(pem) {
			return nil, cli.Errorf(cli.BadUsage, "--ca-file: read %s: no PEM certificate found", c.CAFile)
		}
	}
	if (c.CertFile == "") != (c.KeyFile == "") {
		return nil, cli.Errorf(cli.BadUsage, "--cert-file and --key-file must be used together")
	}
	if c.CertFile != "" {
		pair, err := readKeyPair(c.CertFile, c.KeyFile)
		if err != nil {
			return nil, cli.Errorf(cli.BadUsage, "--cert-file: read %s and %s: %w", c.CertFile, c.KeyFile, err)
		}
		t.Certificates = []tls.Certificate{pair}
	}
	dial := c.Dial
	if dial == nil {
		dial = (&net.Dialer{Timeout: dialTimeout}).DialContext
	}
	direct := &http.Transport{
		Proxy:                  http.ProxyFromEnvironment,
		DialContext:            dial,
		TLSClientConfig:        t,
		TLSHandshakeTimeout:    dialTimeout,
		DisableCompression:     true, // so that the limits apply to the bytes that are sent
		MaxResponseHeaderBytes: 64 << 10,
		MaxIdleConnsPerHost:    6, // matches a browser's limit
		IdleConnTimeout:        30 * time.Second,
	}
	return newTokenTransport(direct, cmp.Or(c.TokenFile, c.DefaultTokenFile)), nil
}

// maxFile is the maximum size of a certificate, key or token file, in bytes.
const maxFile = 1 << 20

func readKeyPair(certFile, keyFile string) (pair tls.Certificate, err error) {
	cert, err := textfile.Read(certFile, maxFile)
	if err != nil {
		return pair, err
	}
	key, err := textfile.Read(keyFile, maxFile)
	if err != nil {
		return pair, err
	}
	return tls.X509KeyPair(cert, key)
}
