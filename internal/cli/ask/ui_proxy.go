package ask

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"slices"
	"sync/atomic"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/web/api"
)

// Page returns a handler that proxies web UI requests to one of the servers, with the client's credentials instead of theirs.
// The caller is responsible for access control. Page returns an error if no server can serve the web UI.
func (c *Client) Page(ctx context.Context) (http.Handler, error) {
	if local, is := c.config.Transport.(inProcess); is { // its transport cannot stream events
		return local.handler, nil
	}
	if err := c.checkSameCluster(ctx); err != nil {
		return nil, err
	}
	results := each(ctx, c, func(ctx context.Context, s *server) (int64, error) {
		return c.get(ctx, s, "/brokers", nil, new(api.BrokerList))
	})
	if _, _, err := split(results); err != nil {
		return nil, err
	}
	p := &proxy{client: c}
	p.current.Store(int64(slices.IndexFunc(results, func(r result[int64]) bool { return r.err == nil })))
	return p, nil
}

// proxy forwards web UI requests to one server until a request to that server fails. The web UI retries on its own, and
// the retry goes to the next server.
type proxy struct {
	client  *Client
	current atomic.Int64
}

// ServeHTTP implements http.Handler.
func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	at := p.current.Load()
	s := p.client.servers[at]
	r = r.Clone(r.Context())
	r.Header.Del("Cookie") // cookies belong to other applications on localhost
	if err := p.client.authorize(r, s); err != nil {
		BadGateway(w, err)
		return
	}
	(&httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(s.base) },
		ModifyResponse: func(response *http.Response) error { return p.check(s, response) },
		Transport:      p.client.http.Transport,
		ErrorLog:       log.New(io.Discard, "", 0), // the web UI reports interrupted streams
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			p.current.CompareAndSwap(at, (at+1)%int64(len(p.client.servers)))
			if _, isWorded := errors.AsType[*cli.Error](err); !isWorded {
				err = p.client.unreachable(s, err)
			}
			BadGateway(w, err)
		},
	}).ServeHTTP(w, r)
}

// check returns an error for a response that the web UI would misread. That includes a demand for a token, which the web UI
// would prompt for, although only the proxy's own credentials reach the server.
func (p *proxy) check(s *server, response *http.Response) error {
	if response.StatusCode == http.StatusUnauthorized {
		return cli.Errorf(cli.Failed, "query %s: access denied: %s", s, p.client.tokenAdvice(s))
	}
	return checkVersion(s, response)
}

// BadGateway tells the web UI that its sidecar cannot be reached.
func BadGateway(w http.ResponseWriter, err error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusBadGateway)
	_ = json.NewEncoder(w).Encode(api.Error{Error: api.ErrorBody{Code: "unreachable", Message: err.Error()}}) // the browser may have disconnected
}
