package ask

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/serve/protocolversion"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// responseError is an error response from a server.
type responseError struct {
	server *server
	status int
	body   api.ErrorBody
	// tokenAdvice says what to do if the server requires a token.
	tokenAdvice string
	// reasons is set instead of body by a sidecar that cannot serve any query, such as an idle one.
	reasons []api.Reason
}

// These are the sidecar error codes that need special handling.
const (
	codeNotFound   = "notFound"
	codeBusy       = "busy"
	codeLoading    = "loading"
	codeIncomplete = "incomplete"
	codeBadRequest = "badRequest"
	codeTooLarge   = "tooLarge"
)

// Error returns the server's message, followed by advice if any applies.
func (r *responseError) Error() string {
	text := r.body.Message
	if len(r.reasons) > 0 {
		return fmt.Sprintf("query %s: %.1000s; %.1000s", r.server, r.reasons[0].What, r.reasons[0].Do)
	}
	if r.body.Code == "" {
		return fmt.Sprintf(
			"query %s: unexpected response with HTTP status %d; check that --server points to kraftside%s", r.server,
			r.status, r.hint())
	}
	switch {
	case r.status == http.StatusUnauthorized:
		text = "access denied: " + r.tokenAdvice
	case r.status == http.StatusForbidden:
		text = "access denied: the instance has no token, and accepts only local clients that run as root or as its own user; " +
			"use sudo, kubectl exec or kubectl port-forward, or create the instance's http.token-file and pass --token-file"
	case r.body.Code == codeNotFound, r.body.Code == codeLoading, r.body.Code == codeBadRequest, r.body.Code == codeTooLarge:
		return fmt.Sprintf("%.1000s", text)
	case r.body.Code == codeIncomplete:
		for _, m := range r.body.Missing[:min(len(r.body.Missing), maxReasons)] {
			if text += "; "; m.Broker != kafka.NoNode {
				text += fmt.Sprintf("broker %d: ", m.Broker)
			}
			text += m.Error
		}
		return fmt.Sprintf("%.1000s", text)
	}
	return fmt.Sprintf("query %s: %.1000s", r.server, text)
}

// maxReasons is the maximum number of unresponsive sidecars whose errors a message lists.
const maxReasons = 3

// hint returns advice based on the HTTP status of a response that did not come from a sidecar's API.
func (r *responseError) hint() string {
	switch {
	case r.status == http.StatusBadRequest && r.server.base.Scheme == "http":
		return "; if kraftside uses TLS, use an https:// URL"
	case r.status >= 300 && r.status < 400:
		return "; redirects are not followed"
	}
	return ""
}

// code returns the exit code for the error response.
func (r *responseError) code() cli.Code {
	switch r.body.Code {
	case codeNotFound:
		return cli.NotFound
	case codeLoading, codeIncomplete:
		return cli.Incomplete
	case codeBadRequest, codeTooLarge:
		return cli.BadUsage
	}
	return cli.Failed
}

// busyPause is the delay before retrying a busy sidecar, and busyTries is the maximum number of attempts.
const (
	busyPause = time.Second
	busyTries = 5
	// startTries limits the attempts to reach a sidecar behind a forwarded port.
	startTries = 15
)

// get requests a path under /v1 and decodes the response. size is the length of the response body in bytes.
func (c *Client) get(ctx context.Context, s *server, path string, q url.Values, into any) (size int64, err error) {
	return c.post(ctx, s, path, q, nil, into)
}

// post is like get, but if sent is not nil, it makes a POST request with sent as the body.
func (c *Client) post(
	ctx context.Context, s *server, path string, q url.Values, sent []byte, into any,
) (size int64, err error) {
	for try := 1; ; try++ {
		body, err := c.once(ctx, s, s.url(path, q), sent)
		var refused *responseError
		// A busy sidecar is usually free again a moment later.
		if errors.As(err, &refused) && refused.body.Code == codeBusy && try < busyTries &&
			pause.For(ctx, busyPause) == nil {
			continue
		}
		// Kubernetes reports a sidecar as ready before it listens.
		if isClosed(err) && c.config.Dial != nil && try < startTries && pause.For(ctx, busyPause) == nil {
			continue
		}
		_, isOtherVersion := errors.AsType[*protocolversion.MismatchError](err)
		isIdle := refused != nil && len(refused.reasons) > 0
		if (isIdle || isOtherVersion) && c.config.Next != nil && c.config.Next() {
			c.http.CloseIdleConnections()
			continue
		}
		if err != nil {
			return 0, err
		}
		if err := json.Unmarshal(body, into); err != nil {
			return 0, cli.Errorf(cli.Failed,
				"query %s: invalid response: %s; check that --server points to kraftside", s,
				humanize.JSONProblem(err, "a JSON object"))
		}
		return int64(len(body)), nil
	}
}

// isClosed reports whether a connection ended without a response, as a forwarded port does if nothing listens in the pod.
func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe) || errors.Is(err, syscall.ECONNRESET)
}

func (c *Client) once(ctx context.Context, s *server, target string, sent []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, c.config.Timeout)
	defer cancel()
	method := http.MethodGet
	if sent != nil {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(sent))
	if err != nil {
		return nil, cli.Errorf(cli.BadUsage, "query %s: %w", s, err)
	}
	// These requests are read-only, so let net/http retry them when an idle connection was closed, as requests between
	// sidecars do. A nil value marks the request as idempotent without sending the header.
	r.Header["Idempotency-Key"] = nil
	if err := c.authorize(r, s); err != nil {
		return nil, err
	}
	response, err := c.http.Do(r)
	if err != nil {
		return nil, c.unreachable(s, err)
	}
	defer response.Body.Close()
	// Read one extra byte to detect an oversized response. Only a connection whose response has been read is idle, so read before
	// any check: a retry on another pod must be able to close it.
	body, err := io.ReadAll(io.LimitReader(response.Body, c.maxResponse+1))
	if err := checkVersion(s, response); err != nil {
		return nil, err
	}
	if at, err := time.Parse(time.RFC3339, response.Header.Get("Kraftside-Recording-Time")); err == nil {
		c.recordingTime.Store(at.UnixMilli())
	}
	switch {
	case err != nil:
		return nil, c.unreachable(s, err)
	case int64(len(body)) > c.maxResponse:
		return nil, cli.Errorf(cli.Failed, "query %s: the response is larger than %s", s, humanize.Size(c.maxResponse))
	case response.StatusCode != http.StatusOK:
		return nil, c.refused(s, response.StatusCode, body)
	}
	return body, nil
}

// checkVersion returns an error if a response has another protocol version, and could therefore be misread.
func checkVersion(s *server, response *http.Response) error {
	if err := protocolversion.Check(response); err != nil {
		return cli.Errorf(cli.Failed, "query %s: the instance %w; use the same release for this command and the instance", s, err)
	}
	return nil
}

func (c *Client) refused(s *server, status int, body []byte) error {
	r := &responseError{server: s, status: status}
	if status == http.StatusUnauthorized {
		r.tokenAdvice = c.tokenAdvice(s)
	}
	var parsed struct {
		api.Error
		Reasons []api.Reason
	}
	if json.Unmarshal(body, &parsed) == nil {
		r.body, r.reasons = parsed.Error.Error, parsed.Reasons
	}
	return &cli.Error{Code: r.code(), Err: r, Details: r.body.Details}
}

// unreachable wraps a transport error from server s and adds troubleshooting advice.
func (c *Client) unreachable(s *server, err error) error {
	if wrapped := (*url.Error)(nil); errors.As(err, &wrapped) {
		err = wrapped.Err // the message below already names the server
	}
	var certificate *tls.CertificateVerificationError
	advice := "check that kraftside is running there, choose another instance with --server, " +
		"or query Kafka directly with --bootstrap-server HOST:PORT"
	if c.config.NeedsSidecar {
		advice = "check that kraftside is running there, choose another instance with --server, " +
			"or start one with kraftside run --bootstrap-server HOST:PORT"
	}
	if c.config.Dial != nil {
		advice = "this is a forwarded port, and kraftside may still be starting, or its pod may be terminating"
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		err = fmt.Errorf("no response within %s", humanize.Duration(c.config.Timeout))
	case errors.As(err, &certificate):
		advice = "pass the signing CA with --ca-file, or the name in the certificate with --server-name"
	case strings.Contains(err.Error(), "server gave HTTP response to HTTPS client"):
		err, advice = errors.New("the server does not use TLS"), "use an http:// URL"
	case strings.Contains(err.Error(), `malformed HTTP response "\x15\x03`): // a TLS alert
		err, advice = errors.New("the server requires TLS"), "use an https:// URL for kraftside"+c.ifBroker()
	case errors.Is(err, io.EOF) && c.config.Dial == nil:
		err, advice = errors.New("the server closed the connection without an HTTP response"), "check kraftside's port"+c.ifBroker()
	}
	return cli.Errorf(cli.Failed, "query %s: %w; %s", s, err, advice)
}

// ifBroker returns the advice to append if the server may be a Kafka broker.
func (c *Client) ifBroker() string {
	if c.config.NeedsSidecar {
		return "; --server does not take the address of a Kafka broker"
	}
	return "; if this is a Kafka broker, use --bootstrap-server instead of --server"
}
