package config

import (
	"errors"
	"strings"
)

// HTTP configures the HTTP server.
type HTTP struct {
	Listen         string // [HOST]:PORT
	TokenFile      string
	TLS            ServerTLS
	AllowAnonymous bool
	TrustLoopback  bool
	TraceURL       string // contains {traceId}
}

// ServerTLS holds the paths of a server's PEM files.
type ServerTLS struct {
	CertFile     string
	KeyFile      string
	ClientCAFile string
}

func (h *HTTP) settings() []setting {
	t := &h.TLS
	return []setting{
		{"listen", address(&h.Listen), "address to listen on; omit the host to listen on all interfaces"},
		{"token-file", filePath(&h.TokenFile), "file of bearer tokens, one per line. " +
			"Any of them grants full read access. " +
			"The first encrypts and authenticates the requests to peers. The file may appear after the start"},
		{"tls.cert-file", filePath(&t.CertFile), "PEM file of the server certificate; enables TLS"},
		{"tls.key-file", filePath(&t.KeyFile), "PEM file of the certificate's unencrypted private key"},
		{"tls.client-ca-file", filePath(&t.ClientCAFile),
			"PEM file of CA certificates; a client certificate signed by one of them grants full read access (mTLS)"},
		{"allow-anonymous", boolean(&h.AllowAnonymous),
			"grant full read access to any client that can reach the server"},
		{"trust-loopback", boolean(&h.TrustLoopback),
			"grant full read access without credentials to clients on 127.0.0.1 and ::1 that run as root or as kraftside's user; " +
				"set to false if a proxy on this host runs as one of those users"},
		{"trace-url",
			checked(&h.TraceURL, "TEMPLATE", "an http:// or https:// URL that contains {traceId}", isTraceURL),
			"URL template for trace links in the web UI, with {traceId} as the placeholder: " +
				"https://jaeger.example/trace/{traceId}"},
	}
}

func isTraceURL(s string) bool {
	return s == "" ||
		(strings.HasPrefix(s, "http://") || strings.HasPrefix(s, "https://")) && strings.Contains(s, "{traceId}")
}

func (h *HTTP) validate() error {
	t := &h.TLS
	switch {
	case (t.CertFile == "") != (t.KeyFile == ""):
		return errors.New("http.tls.cert-file and http.tls.key-file must be set together")
	case t.ClientCAFile != "" && t.CertFile == "":
		return errors.New(
			"http.tls.client-ca-file requires http.tls.cert-file: client certificates work only with TLS enabled")
	case h.AllowAnonymous && (h.TokenFile != "" || t.ClientCAFile != ""):
		return errors.New("http.token-file and http.tls.client-ca-file have no effect with http.allow-anonymous, " +
			"which admits every client: remove one or the other")
	case h.AllowAnonymous && !h.TrustLoopback:
		return errors.New("http.trust-loopback=false has no effect with http.allow-anonymous, " +
			"which admits every client: remove one of them")
	}
	return nil
}

// Peers configures how other sidecars are discovered.
type Peers struct {
	Listener string
	Address  string // HOST[:PORT] containing {host} or {id}
}

func (p *Peers) settings() []setting {
	return []setting{
		{"listener", text(&p.Listener, "NAME"),
			"broker listener whose host name is used to reach each broker's sidecar; required if a broker's listeners use " +
				"different hosts"},
		{"address", peerAddress(&p.Address),
			"address template for other brokers' sidecars, where {host} is the broker's host and {id} is its node " +
				"ID; default: {host} with the port from http.listen"},
	}
}
