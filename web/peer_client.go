package web

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// client sends requests to peers.
type client struct {
	Peers
	clusterID func() string // may be nil, as in Options
	guard     *guard
	http      http.Client
	dial      func(ctx context.Context, network, address string) (net.Conn, error)
}

func newClient(o Peers, clusterID func() string, g *guard) (*client, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	c := &client{Peers: o, clusterID: clusterID, guard: g, dial: new(net.Dialer).DialContext}
	c.http = http.Client{
		Transport: &http.Transport{
			DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
				return c.dial(ctx, network, address)
			},
			DialTLSContext:      c.dialTLS,
			DisableCompression:  true,
			MaxIdleConnsPerHost: 1,
			IdleConnTimeout:     30 * time.Second,
		},
		// Never follow redirects: the token is meant for the peer only.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return c, nil
}

// dialTLS connects using the current contents of the certificate files.
func (c *client) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	config := c.guard.clientTLS()
	if config.ServerName, _, err = net.SplitHostPort(address); err == nil {
		secured := tls.Client(conn, config)
		if err = secured.HandshakeContext(ctx); err == nil {
			return secured, nil
		}
	}
	return nil, errors.Join(err, conn.Close())
}

// answer holds one peer's response body, or the error with which the request to that peer failed.
type answer struct {
	peer peer
	body []byte
	err  error
}

// fanOut is an in-flight request that was sent to all peer sidecars.
type fanOut struct {
	peers   []peer
	answers chan answer
	cancel  context.CancelFunc
	missing []api.Missing // peers whose address is unknown
}

// get sends a GET request for a /v1 path to every peer sidecar in v concurrently. bytes is the size budget that their
// responses share. If r is a local-only request, no peer is contacted.
func (c *client) get(r *http.Request, v *pipeline.View, path string, q url.Values, bytes int) *fanOut {
	return c.post(r, v, path, q, bytes, nil)
}

// post sends a request for a /v1 path to every peer sidecar in v concurrently. The request is a POST if body is not
// nil, and a GET otherwise. bytes is the size budget that the responses share. If r is a local-only request, no peer is
// contacted.
func (c *client) post(r *http.Request, v *pipeline.View, path string, q url.Values, bytes int, body []byte) *fanOut {
	a := &fanOut{cancel: func() {}}
	if isLocal(r) {
		return a
	}
	a.peers, a.missing = c.find(v)
	a.answers = make(chan answer, len(a.peers))
	ctx, cancel := context.WithTimeout(r.Context(), c.Timeout)
	a.cancel = cancel
	target := path + "?" + peerQuery(q, bytes/max(len(a.peers), 1)).Encode()
	// Limit concurrency. A cluster may have a thousand brokers, and each response occupies memory until it is merged.
	slots := make(chan struct{}, maxPeerRequests)
	for _, p := range a.peers {
		go func() {
			select {
			case slots <- struct{}{}:
				answered, err := c.request(ctx, p, target, nodeText(v.NodeID), body)
				a.answers <- answer{p, answered, err}
				<-slots
			case <-ctx.Done():
				a.answers <- answer{p, nil, c.explain(p, ctx.Err())}
			}
		}()
	}
	return a
}

// peerQuery returns q with added parameters that keep each peer from querying other sidecars, and that limit the size
// of each peer's response.
func peerQuery(q url.Values, bytes int) url.Values {
	out := url.Values{"local": {"true"}, "bytes": {strconv.Itoa(max(bytes, minPageBytes))}}
	for name, values := range q {
		if _, ours := out[name]; !ours {
			out[name] = values
		}
	}
	return out
}

// each passes the peers' responses to take as they arrive, until take returns false. If take returns an error, that
// peer is reported as missing, with the error as the reason. The result lists the missing peers, sorted by broker ID.
func (a *fanOut) each(take func(answer) (more bool, err error)) []api.Missing {
	defer a.cancel()
	missing := append([]api.Missing{}, a.missing...)
	for range a.peers {
		got := <-a.answers // every peer sends exactly one, even on timeout
		more, err := take(got)
		if err != nil {
			missing = append(missing, api.Missing{Broker: got.peer.broker, Host: got.peer.host, Error: err.Error()})
		}
		if !more {
			break
		}
	}
	slices.SortFunc(missing, func(a, b api.Missing) int { return cmp.Compare(a.Broker, b.Broker) })
	return missing
}

// parsed passes each successful response to take and returns the missing peers.
func (a *fanOut) parsed(take func(answer) error) []api.Missing {
	return a.each(func(got answer) (bool, error) {
		if got.err != nil {
			return true, got.err
		}
		return true, take(got)
	})
}

// statusError is an error response from a peer.
type statusError struct {
	status int
	body   api.ErrorBody
}

func (r *statusError) Error() string {
	if r.body.Message == "" {
		return fmt.Sprintf("responded with status %d", r.status)
	}
	return fmt.Sprintf("responded with status %d: %.300s", r.status, r.body.Message)
}

var errTooLarge = errors.New("the response is too large")

// open sends one request to peer p: a POST with sent as its body if sent is not nil, and a GET otherwise. sender is the
// value of the Kraftside-Peer header. The caller must close the response body.
func (c *client) open(ctx context.Context, p peer, target, sender string, sent []byte) (*http.Response, error) {
	method := http.MethodGet
	if sent != nil {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(ctx, method, c.scheme()+"://"+p.address+target, bytes.NewReader(sent))
	if err != nil {
		return nil, err
	}
	// Peer requests have no side effects, so net/http may retry on a new connection if the peer closed an idle one. It
	// retries a POST only if this header is present. A nil value keeps the header from being sent.
	r.Header["Idempotency-Key"] = nil
	r.Header.Set(peerHeader, sender)
	if c.guard.tokens != nil {
		r.Header.Set("Authorization", "Bearer "+c.guard.tokens.Get()[0].text)
	}
	response, err := c.http.Do(r)
	if err != nil {
		return nil, c.explain(p, err)
	}
	if err := c.identify(p, response); err != nil {
		return nil, errors.Join(err, response.Body.Close())
	}
	return response, nil
}

// identify returns an error if the response came from a sidecar other than p.
func (c *client) identify(p peer, response *http.Response) error {
	if its, ours := response.Header.Get(clusterHeader), call(c.clusterID); its != "" && ours != "" && its != ours {
		return fmt.Errorf("the peer sidecar belongs to cluster %.100s, not %s", its, ours)
	}
	// Older releases do not send this header.
	if its := response.Header.Get(brokerHeader); its != "" && its != nodeText(p.broker) {
		return fmt.Errorf("the sidecar at %s belongs to broker %.20s; if broker %s has a sidecar, set peers.address",
			p.address, its, nodeText(p.broker))
	}
	return nil
}

// request sends one request to peer p and returns the whole response body. See client.open for the parameters.
func (c *client) request(ctx context.Context, p peer, target, sender string, sent []byte) ([]byte, error) {
	response, err := c.open(ctx, p, target, sender, sent)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxPeerBytes+1))
	switch {
	case err != nil:
		return nil, c.explain(p, err)
	case response.StatusCode != http.StatusOK:
		refused := &statusError{status: response.StatusCode}
		var parsed api.Error
		if json.Unmarshal(body, &parsed) == nil {
			refused.body = parsed.Error
		}
		return nil, refused
	case len(body) > maxPeerBytes:
		return nil, errTooLarge
	}
	return body, nil
}

func (c *client) scheme() string {
	if c.guard.keyPair != nil {
		return "https"
	}
	return "http"
}

// explain shortens the error from a request to peer p. It removes the details that the peer's entry in the list of
// missing sidecars already contains.
func (c *client) explain(p peer, err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no response from %s within %v", p.address, c.Timeout)
	}
	if wrapped := (*url.Error)(nil); errors.As(err, &wrapped) {
		return wrapped.Err
	}
	return err
}
