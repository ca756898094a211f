package web

import (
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
//   - The client has a token from TokenFile. Peers and the command line prove that with package tokentls. Other clients
//     send the token (Authorization: Bearer).
//   - The client is local: loopback.CheckClient accepts it, the Host header names a loopback address, and no header shows
//     that a proxy or browser is acting for someone else. The Host check prevents DNS rebinding, in which another site
//     makes a browser send requests here under that site's name.
//
// A reverse proxy that runs as root or as this process's user, and adds no such header, counts as a local client. Set
// DistrustLoopback in that case.
//
// Files are reloaded when they change.
type Access struct {
	// TokenFile holds one token per line, so that tokens can be rotated. Requests to peers use the first token.
	// If the file does not exist yet, no token is valid and no peer is queried until it does.
	TokenFile      string
	TLS            TLSFiles
	AllowAnonymous bool
	// DistrustLoopback requires the same credentials from clients on this host as from remote clients.
	DistrustLoopback bool
	// AnyLocalUser trusts local clients whichever user they run as. It is for data that is not confidential.
	AnyLocalUser bool
}

// TLSFiles names PEM files. Cert and Key must be set together, and ClientCA requires both.
type TLSFiles struct{ Cert, Key, ClientCA string }

// guard enforces the access control that Access configures.
type guard struct {
	anonymous     bool
	trustLoopback bool
	checkClient   func(remote, local string) error // decides whether to trust a local client
	tokenFile     string
	tokens        *reload.File[tokens] // nil if no tokens are configured
	keyPair       *reload.File[*tls.Certificate]
	clientCA      *reload.File[*x509.CertPool] // nil if client certificates are not used
}

func newGuard(a Access) (*guard, error) {
	g := &guard{anonymous: a.AllowAnonymous, trustLoopback: !a.DistrustLoopback, checkClient: loopback.CheckClient, tokenFile: a.TokenFile}
	if a.AnyLocalUser {
		g.checkClient = func(string, string) error { return nil }
	}
	var err error
	if a.TokenFile != "" {
		if g.tokens, err = reload.OpenOptional(parseTokens, a.TokenFile); err != nil {
			return nil, err
		}
	}
	return g, g.openTLS(a.TLS)
}

// protect wraps h to reject requests that Access does not allow.
func (g *guard) protect(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if g.anonymous || hasCertificate(r) || g.currentTokens().accept(r) {
			return h(w, r)
		}
		var details []string
		if g.trustLoopback && fromThisHost(r) {
			err := g.checkClient(r.RemoteAddr, localAddress(r))
			if err == nil {
				return h(w, r)
			}
			details = []string{err.Error()}
		}
		refusal := g.refusal()
		refusal.details = details
		if refusal.status == http.StatusUnauthorized {
			w.Header().Set("WWW-Authenticate", `Bearer realm="kraftside"`)
		}
		return refusal
	}
}

// refusal returns the error for a client without access.
func (g *guard) refusal() *failure {
	switch {
	case g.awaitsToken():
		return fail(http.StatusForbidden, codeForbidden, "http.token-file has no token yet, so no token is valid; create that file")
	case g.tokens != nil:
		return fail(http.StatusUnauthorized, codeUnauthorized, "a valid bearer token is required; see http.token-file")
	case !g.trustLoopback:
		return fail(http.StatusForbidden, codeForbidden,
			"http.trust-loopback is false, so every client needs credentials; see http.token-file and http.tls.client-ca-file")
	}
	return fail(http.StatusForbidden, codeForbidden, "only local clients that run as root or as kraftside's user are allowed; "+
		"other clients need http.token-file, http.tls.client-ca-file or http.allow-anonymous")
}

// IsFromOwnUser reports whether loopback.CheckClient accepts the client of r.
func IsFromOwnUser(r *http.Request) bool {
	return loopback.CheckClient(r.RemoteAddr, localAddress(r)) == nil
}

// localAddress returns the server's end of r's connection, or "" if it is unknown.
func localAddress(r *http.Request) string {
	if local, is := r.Context().Value(http.LocalAddrContextKey).(net.Addr); is {
		return local.String()
	}
	return ""
}

// ForThisHost restricts h to the clients on this host, whichever user they run as. It is for handlers that check a token of
// their own, or serve only public data.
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

// isProxyHeader reports whether a header, in its canonical form, is added by a reverse proxy or a service mesh.
// A proxy cannot add one to opaque TCP or TLS traffic, and is then recognized only by its user.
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
