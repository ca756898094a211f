package ask

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/platform/textfile"
	"github.com/kraftside/kraftside/internal/serve/tokentls"
)

// authorize replaces the credentials of r. It sends the token only over HTTPS, to a server whose certificate is verified.
// For other servers, tokenTransport proves that the client has the token.
func (c *Client) authorize(r *http.Request, s *server) error {
	r.Header.Del("Authorization")
	if c.config.TokenFile == "" {
		return nil
	}
	token, err := readToken(c.config.TokenFile)
	if err != nil {
		return cli.Errorf(cli.BadUsage, "--token-file: %w", err)
	}
	if s.base.Scheme == "https" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return nil
}

// tokenTransport secures the connections for http:// URLs with the token, so that the token is never sent. Anyone might be
// listening at such a URL, including another local user while the instance is down. It is safe for concurrent use.
type tokenTransport struct {
	direct    *http.Transport
	tokenFile string

	mu      sync.Mutex
	token   string
	secured *http.Transport // for token; nil before the first request with one
}

func newTokenTransport(direct *http.Transport, tokenFile string) http.RoundTripper {
	if tokenFile == "" {
		return direct
	}
	return &tokenTransport{direct: direct, tokenFile: tokenFile}
}

// RoundTrip implements http.RoundTripper.
func (t *tokenTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	token, err := readToken(t.tokenFile)
	if err != nil || r.URL.Scheme != "http" { // Client.authorize reports the error, unless this is the default file
		return t.direct.RoundTrip(r)
	}
	return t.securedWith(token).RoundTrip(r)
}

// CloseIdleConnections is called by the http.Client method of the same name.
func (t *tokenTransport) CloseIdleConnections() {
	t.direct.CloseIdleConnections()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.secured != nil {
		t.secured.CloseIdleConnections()
	}
}

func (t *tokenTransport) securedWith(token string) *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	if token != t.token {
		key := tokentls.NewKey(token)
		t.token, t.secured = token, t.direct.Clone()
		t.secured.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			return t.dial(ctx, network, address, key)
		}
	}
	return t.secured
}

// dial connects with key if the server has the same token. If the server responds that it does not, dial connects without
// credentials, and the server either needs none or explains its refusal.
func (t *tokenTransport) dial(ctx context.Context, network, address string, key *tokentls.Key) (net.Conn, error) {
	conn, err := t.direct.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	handshake, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	secured, err := key.Client(handshake, conn)
	if errors.Is(err, tokentls.ErrOtherToken) || errors.Is(err, tokentls.ErrUnsupported) {
		return t.direct.DialContext(ctx, network, address)
	}
	return secured, err
}

// tokenAdvice says what to do after server s has demanded a token.
func (c *Client) tokenAdvice(s *server) string {
	const passToken = "pass --token-file with a token from the instance's http.token-file"
	path, isPlain := c.config.TokenFile, s.base.Scheme == "http"
	if isPlain {
		path = cmp.Or(path, c.config.DefaultTokenFile)
	}
	switch _, err := readToken(path); {
	case err == nil && isPlain:
		return fmt.Sprintf("kraftside does not accept the token in %s; %s, and use an https:// URL if there is an HTTP proxy in between",
			path, passToken)
	case err == nil:
		return fmt.Sprintf("kraftside does not accept the token in %s; %s", path, passToken)
	case errors.Is(err, os.ErrPermission):
		return fmt.Sprintf("a token is required, and you may not read %s; join that file's group, use sudo, or %s", path, passToken)
	}
	return "a token is required; " + passToken + ", or run this command on the instance's host as root (unless http.trust-loopback is false)"
}

// readToken returns the first non-empty line of a file.
func readToken(path string) (string, error) {
	b, err := textfile.Read(path, maxFile)
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(b)) {
		if token := strings.TrimSpace(line); token != "" {
			return token, nil
		}
	}
	return "", fmt.Errorf("read %s: the file contains no token", path)
}
