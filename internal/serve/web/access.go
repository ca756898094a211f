package web

import (
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/loopback"
	"github.com/kraftside/kraftside/internal/platform/reload"
	"github.com/kraftside/kraftside/web/api"
)

// Access configures access control. /healthz, /readyz and /metrics are public. A request to /v1 is allowed if any of
// the following holds:
//
//   - AllowAnonymous is set.
//   - The client presented a certificate signed by TLS.ClientCA.
//   - The request carries a token from TokenFile (Authorization: Bearer).
//   - The client is local: it connects from 127.0.0.1 or ::1, the Host header names a loopback address, and no
//     header shows that a proxy or browser is acting for someone else. The Host check prevents DNS rebinding, in
//     which another site makes a browser send requests here under that site's name.
//
// A reverse proxy that adds no such header counts as a local client, and so does everyone behind it. Set
// DistrustLoopback in that case.
//
// Files are reloaded when they change.
type Access struct {
	// TokenFile holds one token per line, so that tokens can be rotated. Requests to peers use the first token.
	TokenFile      string
	TLS            TLSFiles
	AllowAnonymous bool
	// DistrustLoopback requires the same credentials from clients on this host as from remote clients.
	DistrustLoopback bool
}

// TLSFiles names PEM files. Cert and Key must be set together, and ClientCA requires both.
type TLSFiles struct{ Cert, Key, ClientCA string }

// guard enforces the access control that Access configures.
type guard struct {
	anonymous     bool
	trustLoopback bool
	tokens        *reload.File[[]token] // nil if no tokens are configured
	keyPair       *reload.File[*tls.Certificate]
	clientCA      *reload.File[*x509.CertPool] // nil if client certificates are not used
}

// token is a bearer token and its digest. Digests are compared in constant time, so that timing reveals nothing about
// the token.
type token struct {
	text   string
	digest [sha256.Size]byte
}

func newGuard(a Access) (*guard, error) {
	g := &guard{anonymous: a.AllowAnonymous, trustLoopback: !a.DistrustLoopback}
	var err error
	if a.TokenFile != "" {
		if g.tokens, err = reload.Open(parseTokens, a.TokenFile); err != nil {
			return nil, err
		}
	}
	return g, g.openTLS(a.TLS)
}

// protect wraps h to reject requests that Access does not allow.
func (g *guard) protect(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if g.anonymous || hasCertificate(r) || g.hasToken(r) || g.trustLoopback && fromThisHost(r) {
			return h(w, r)
		}
		if g.tokens != nil {
			w.Header().Set("WWW-Authenticate", `Bearer realm="kraftside"`)
			return fail(http.StatusUnauthorized, codeUnauthorized,
				"a valid bearer token is required; see http.token-file")
		}
		if !g.trustLoopback {
			return fail(http.StatusForbidden, codeForbidden,
				"http.trust-loopback is false, so every client needs credentials; see http.token-file and http.tls.client-ca-file")
		}
		return fail(http.StatusForbidden, codeForbidden,
			"only local clients are allowed; remote clients need http.token-file, http.tls.client-ca-file or http.allow-anonymous")
	}
}

// ForThisHost restricts h to local clients, as defined by Access.
func ForThisHost(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !fromThisHost(r) {
			writeJSON(w, http.StatusForbidden, api.Error{Error: api.ErrorBody{
				Code: codeForbidden, Message: "only local clients are allowed, and they must connect to localhost",
			}})
			return
		}
		h.ServeHTTP(w, r)
	})
}

// hasCertificate reports whether the client authenticated with a certificate. The handshake has already verified any
// certificate that was presented.
func hasCertificate(r *http.Request) bool { return r.TLS != nil && len(r.TLS.VerifiedChains) > 0 }

func (g *guard) hasToken(r *http.Request) bool {
	if g.tokens == nil {
		return false
	}
	scheme, sent, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "bearer") {
		return false
	}
	digest, same := sha256.Sum256([]byte(strings.TrimSpace(sent))), 0
	for _, t := range g.tokens.Get() {
		same |= subtle.ConstantTimeCompare(digest[:], t.digest[:])
	}
	return same == 1
}

// isProxyHeader reports whether a header, in its canonical form, is added by a reverse proxy or a service mesh.
// A proxy cannot add one to opaque TCP or TLS traffic, so a proxy on this host that does that needs http.trust-loopback=false.
func isProxyHeader(name string) bool {
	return name == "Forwarded" || name == "X-Real-Ip" || name == "Via" ||
		strings.HasPrefix(name, "X-Forwarded-") || strings.HasPrefix(name, "X-Envoy-") || strings.HasPrefix(name, "L5d-")
}

func fromThisHost(r *http.Request) bool {
	if !loopback.IsLocalClient(r.RemoteAddr) || !meansLoopback(r.Host) {
		return false
	}
	for name := range r.Header {
		if isProxyHeader(name) {
			return false
		}
	}
	origin := r.Header.Get("Origin")
	return origin == "" || isLoopbackOrigin(origin)
}

func isLoopbackOrigin(origin string) bool {
	u, err := url.Parse(origin)
	return err == nil && meansLoopback(u.Host)
}

// meansLoopback reports whether a Host header value, with or without a port, can refer only to the local host.
func meansLoopback(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if strings.EqualFold(host, "localhost") {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}
