package ask

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/web/api"
)

// Page returns a handler that proxies web UI requests to one of the servers, adding the client's token and certificate.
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
	if _, _, err := split(results); isNotFound(err) {
		return nil, cli.Errorf(cli.Failed, "ui: this instance's version has no web UI; upgrade it")
	} else if err != nil {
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
	if err := p.client.authorize(r); err != nil {
		BadGateway(w, err)
		return
	}
	var modify func(*http.Response) error
	if r.Method == http.MethodGet && r.URL.Path == "/v1/status" {
		r.Header.Del("Accept-Encoding") // the transport then decompresses the response
		modify = addFindings
	}
	(&httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(s.base) },
		ModifyResponse: modify,
		Transport:      p.client.http.Transport,
		ErrorLog:       log.New(io.Discard, "", 0), // the web UI reports interrupted streams
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			p.current.CompareAndSwap(at, (at+1)%int64(len(p.client.servers)))
			BadGateway(w, p.client.unreachable(s, err))
		},
	}).ServeHTTP(w, r)
}

// maxStatusBytes limits the status that the proxy holds in memory.
const maxStatusBytes = 32 << 20

// addFindings adds the cluster's findings to the status of a sidecar of release 0.5.0 or earlier, which would otherwise look healthy
// in the web UI. It keeps the fields that this release does not know.
func addFindings(r *http.Response) error {
	if r.StatusCode != http.StatusOK {
		return nil
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxStatusBytes))
	if err := errors.Join(err, r.Body.Close()); err != nil {
		return err
	}
	var status api.Status
	if err := json.Unmarshal(body, &status); err != nil {
		return fmt.Errorf("decode the status: %w", err)
	}
	if found := status.Findings; status.Findings == nil && found != nil {
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(body, &fields); err != nil {
			return err
		}
		if fields["findings"], err = json.Marshal(found); err != nil {
			return err
		}
		if body, err = json.Marshal(fields); err != nil {
			return err
		}
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	r.Header.Set("Content-Length", strconv.Itoa(len(body)))
	return nil
}

// BadGateway tells the web UI that its sidecar cannot be reached.
func BadGateway(w http.ResponseWriter, err error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusBadGateway)
	_ = json.NewEncoder(w).Encode(api.Error{Error: api.ErrorBody{Code: "unreachable", Message: err.Error()}}) // the browser may have disconnected
}
