// Package ask is the HTTP client that commands use to query sidecars.
//
// A Client queries all configured servers concurrently, follows pagination to the end, and merges the responses. A
// server that does not respond is listed as missing, along with any peers that the other servers could not reach. A
// query fails only if no server responds. Errors carry the exit codes of package cli and say what to do.
//
// Responses are not trusted: their size and order are checked, and pagination is bounded.
package ask

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// DefaultServer is the default address of a sidecar on this host.
const DefaultServer = "http://127.0.0.1:9464"

// DefaultTokenFile is where the Debian package and the installation guide put the instances' token.
const DefaultTokenFile = "/etc/kraftside/token"

// DefaultTimeout is the default request timeout. It is long enough for a sidecar to time out on an unresponsive peer
// and still respond.
const DefaultTimeout = 15 * time.Second

// Config specifies which sidecars to query and how to connect to them.
type Config struct {
	// Servers are the sidecar URLs. The default scheme is http.
	Servers []string
	// Timeout limits one request, including reading the response. Zero means DefaultTimeout.
	Timeout time.Duration
	// TokenFile contains the token on its first line. It is reread for every request.
	TokenFile string
	// DefaultTokenFile replaces an empty TokenFile for http:// servers, if the user can read it.
	DefaultTokenFile string
	// CAFile contains the CA certificates that verify servers, replacing the system trust store. CertFile and KeyFile
	// are the client certificate and key for mTLS. All are PEM files.
	CAFile, CertFile, KeyFile string
	// ServerName overrides the URL's host for certificate verification, for example behind a forwarded port.
	ServerName string
	// NeedsSidecar is set if the command cannot read a cluster itself, which changes the advice in errors.
	NeedsSidecar bool
	// Dial replaces the default dialer, if set.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Next, if set, makes Dial connect to another sidecar, because the current one cannot serve queries. It returns
	// false if there is none left to try.
	Next func() bool
	// Transport replaces the network transport, if set.
	Transport http.RoundTripper
}

// Client queries sidecars. It is safe for concurrent use.
type Client struct {
	measuresTopics bool // see MeasureTopics

	evidence postedEvidence
	config   Config
	servers  []*server
	http     http.Client
	// Size limits, in bytes, for one response and for all pages of a list.
	maxResponse, maxList int64
	// recordingTime is the playback position, in Unix milliseconds, in the latest response from the demo. It is 0 for a
	// live cluster.
	recordingTime atomic.Int64
}

// RecordingTime returns the playback position of the demo. It returns the zero time before the first response, and for
// the sidecars of a live cluster.
func (c *Client) RecordingTime() time.Time {
	if ms := c.recordingTime.Load(); ms != 0 {
		return time.UnixMilli(ms)
	}
	return time.Time{}
}

// URL returns the first server's URL, without a path.
func (c *Client) URL() string { return c.servers[0].String() }

const (
	// A page holds up to 4 MiB but always at least one group, and Kafka stores each member and assignment in a record
	// of up to 1 MiB.
	maxResponse = 64 << 20
	maxList     = 1 << 30
)

// New returns a client, or an error if the configuration is invalid.
func New(c Config) (*Client, error) {
	if c.Timeout == 0 {
		c.Timeout = DefaultTimeout
	}
	client := &Client{config: c, maxResponse: maxResponse, maxList: maxList}
	for _, text := range c.Servers {
		s, err := parseServer(text)
		if err != nil {
			return nil, err
		}
		client.servers = append(client.servers, s)
	}
	if len(client.servers) == 0 {
		return nil, cli.Errorf(cli.BadUsage, "--server is empty; specify a kraftside URL, such as %s", DefaultServer)
	}
	transport, err := newTransport(&c)
	if err != nil {
		return nil, err
	}
	client.http = http.Client{
		Transport: transport,
		// Do not follow redirects: the token is only for the configured server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return client, nil
}

// result is one server's response or error.
type result[T any] struct {
	server *server
	answer T
	err    error
}

// each queries all servers concurrently, and returns the results in server order.
func each[T any](ctx context.Context, c *Client, ask func(context.Context, *server) (T, error)) []result[T] {
	results := make([]result[T], len(c.servers))
	var asked sync.WaitGroup
	var panics fault.Relay // offline commands run the server on these goroutines
	for i, s := range c.servers {
		asked.Go(func() {
			defer panics.Recover()
			answer, err := ask(ctx, s)
			results[i] = result[T]{s, answer, err}
		})
	}
	asked.Wait()
	panics.Repanic()
	return results
}

// split separates responses from failed servers, which it reports as missing. It returns an error only if no server
// returned a result.
func split[T any](results []result[T]) (answers []T, missing []api.Missing, err error) {
	var errs []error
	for _, r := range results {
		switch {
		case r.err == nil:
			answers = append(answers, r.answer)
			continue
		// A not-found error is a response, so the sidecar is not missing.
		case !isNotFound(r.err):
			missing = append(missing, api.Missing{Broker: kafka.NoNode, Host: r.server.base.Host, Error: r.err.Error()})
		}
		errs = append(errs, r.err)
	}
	if len(answers) == 0 {
		return nil, nil, pickError(errs)
	}
	return answers, missing, nil
}

func isNotFound(err error) bool {
	var refused *responseError
	return errors.As(err, &refused) && refused.body.Code == codeNotFound
}

// pickError chooses the error to return when every server failed. It returns a not-found error only if every server
// returned such an error, because a server that failed for another reason might have the object.
func pickError(errs []error) error {
	var open []error
	for _, err := range errs {
		if !isNotFound(err) {
			open = append(open, err)
		}
	}
	if len(open) == 0 {
		return errs[0]
	}
	return errors.Join(open...)
}

// checkSameCluster returns an error if two servers report different cluster IDs, so that responses from different
// clusters are never merged.
func (c *Client) checkSameCluster(ctx context.Context) error {
	if len(c.servers) == 1 {
		return nil
	}
	var first *server
	cluster := ""
	for _, r := range each(ctx, c, func(ctx context.Context, s *server) (api.Status, error) {
		var status api.Status
		_, err := c.get(ctx, s, "/status", url.Values{"local": {"true"}}, &status)
		return status, err
	}) {
		switch id := r.answer.ClusterID; {
		case r.err != nil || id == nil: // reported as missing later
		case first == nil:
			first, cluster = r.server, *id
		case *id != cluster:
			return cli.Errorf(cli.BadUsage,
				"--server: %s belongs to cluster %s, but %s belongs to cluster %s; query one cluster at a time",
				first, cluster, r.server, *id)
		}
	}
	return nil
}
