package web

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"syscall"
	"time"

	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/internal/serve/protocolversion"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// client sends requests to peers.
type client struct {
	Peers
	clusterID func() string // may be nil, as in Options
	now       func() time.Time
	guard     *guard
	http      http.Client
	dial      func(ctx context.Context, network, address string) (net.Conn, error)
	timeouts  timeouts
}

func newClient(o Peers, clusterID func() string, now func() time.Time, g *guard) (*client, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	c := &client{Peers: o, clusterID: clusterID, now: now, guard: g, dial: new(net.Dialer).DialContext}
	c.http = http.Client{
		Transport: &peerTransport{client: c},
		// Never follow redirects: the request is meant for the peer only.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return c, nil
}

// answer holds one peer's response body, or the error with which the request to that peer failed.
type answer struct {
	peer     peer
	body     []byte
	metadata *authority.Metadata // set if err is nil or a *statusError
	err      error
}

// sentBy returns the header of a request that the peer must serve without querying other sidecars.
func sentBy(v *pipeline.View) http.Header { return http.Header{peerHeader: {nodeText(v.NodeID)}} }

// missing describes peer p, a request to which failed with err.
func (p peer) missing(err error) api.Missing {
	m := api.Missing{Broker: p.broker, Host: p.host, Error: err.Error()}
	if m.NotListening = errors.Is(err, syscall.ECONNREFUSED); m.NotListening {
		m.Error = "no sidecar is listening at " + p.address + " (connection refused)"
	}
	m.Unauthorized = errors.Is(err, errNoOwnToken) || errors.Is(err, errOtherToken)
	if refused, is := errors.AsType[*statusError](err); is {
		m.Unauthorized = refused.status == http.StatusUnauthorized || refused.status == http.StatusForbidden
	}
	return m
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

// open sends one request to peer p: a POST with sent as its body if sent is not nil, and a GET otherwise. header is
// added to the request. The caller must close the response body.
func (c *client) open(
	ctx context.Context, p peer, target string, header http.Header, sent []byte,
) (*http.Response, error) {
	method := http.MethodGet
	if sent != nil {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://"+p.address+target, bytes.NewReader(sent))
	if err != nil {
		return nil, err
	}
	// Peer requests have no side effects, so net/http may retry on a new connection if the peer closed an idle one. It
	// retries a POST only if this header is present. A nil value keeps the header from being sent.
	r.Header["Idempotency-Key"] = nil
	maps.Copy(r.Header, header)
	protocolversion.Set(r.Header)
	response, err := c.http.Do(r)
	c.timeouts.record(p.broker, err)
	if err != nil {
		return nil, c.explain(p, err)
	}
	if err := c.identify(p, response); err != nil {
		return nil, errors.Join(err, response.Body.Close())
	}
	return response, nil
}

// identify returns an error if the response came from a sidecar other than p, or has another protocol version.
func (c *client) identify(p peer, response *http.Response) error {
	if its, ours := response.Header.Get(clusterHeader), call(c.clusterID); its != "" && ours != "" && its != ours {
		return fmt.Errorf("the peer sidecar belongs to cluster %.100s, not %s", its, ours)
	}
	if its := response.Header.Get(brokerHeader); its != "" && its != nodeText(p.broker) {
		return fmt.Errorf("the sidecar at %s belongs to broker %.20s; if broker %s has a sidecar, set peers.address",
			p.address, its, nodeText(p.broker))
	}
	if err := protocolversion.Check(response); err != nil {
		return fmt.Errorf("its sidecar %w; upgrade all sidecars to the same release", err)
	}
	return nil
}

// request sends one request to peer p and returns the whole response. See client.open for the parameters.
func (c *client) request(ctx context.Context, p peer, target string, header http.Header, sent []byte) answer {
	response, err := c.open(ctx, p, target, header, sent)
	if err != nil {
		return answer{peer: p, err: err}
	}
	defer response.Body.Close()
	body, err := c.read(p, response)
	return answer{peer: p, body: body, metadata: readMetadata(response.Header, p.broker), err: err}
}

// read returns the body of peer p's response, or an error unless the response reports success.
func (c *client) read(p peer, response *http.Response) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(response.Body, maxPeerBytes+1))
	switch {
	case err != nil:
		return nil, c.explain(p, err)
	case response.StatusCode != http.StatusOK:
		refused := &statusError{status: response.StatusCode}
		var parsed struct {
			api.Error
			Reasons []api.Reason // from notReady
		}
		if json.Unmarshal(body, &parsed) == nil {
			refused.body = parsed.Error.Error
		}
		if len(parsed.Reasons) > 0 {
			return nil, fmt.Errorf("%.300s", parsed.Reasons[0].What)
		}
		return nil, refused
	case len(body) > maxPeerBytes:
		return nil, errTooLarge
	}
	return body, nil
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
