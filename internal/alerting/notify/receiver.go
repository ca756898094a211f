package notify

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/textfile"
)

const (
	requestTimeout = 10 * time.Second
	maxFileBytes   = 1 << 20
)

// receiver posts JSON to the URLs of a config.Receiver. It reads its files for each request, so they can be rotated, or
// appear after startup. Its errors contain no part of a URL or a token.
type receiver struct {
	config.Receiver
	alertmanager bool
	caFile       string
	userAgent    string
	resolve      func(ctx context.Context, network, host string) ([]netip.Addr, error)
	transport    http.RoundTripper // nil outside of tests
}

// statusError is a response that does not report success.
type statusError struct {
	status     int
	code       string        // the response body, if it is an error code as Slack sends them
	retryAfter time.Duration // 0 if the response did not ask for a delay
}

func (e *statusError) Error() string {
	text := strings.TrimSpace(fmt.Sprint("the receiver responded with status ", e.status, " ", http.StatusText(e.status)))
	if e.code != "" {
		text += " (" + e.code + ")"
	}
	if e.status/100 == 3 {
		text += "; redirects are not followed, so configure the final URL"
	}
	return text
}

// rejectsMessage reports whether the response is about the request body, so that it must not hold up other messages. Other client
// errors, such as an expired token, can be fixed while the message waits.
func (e *statusError) rejectsMessage() bool {
	return slices.Contains([]int{
		http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity,
	}, e.status)
}

// post sends body to all of the receiver's URLs concurrently, and returns one result per URL. If the request cannot be
// built, it returns that one error.
func (r *receiver) post(ctx context.Context, body any) []error {
	return r.postEach(ctx, func(_ string, post func(any) error) error { return post(body) })
}

// postEach is like post, but lets send choose the body for each replica. It calls send concurrently, with the replica's ID.
func (r *receiver) postEach(ctx context.Context, send func(replica string, post func(body any) error) error) []error {
	urls, urlErr := r.urls()
	token, tokenErr := r.token()
	transport, transportErr := r.newTransport()
	if err := cmp.Or(urlErr, tokenErr, transportErr); err != nil {
		return []error{err}
	}
	results := make([]error, len(urls))
	var requests sync.WaitGroup
	for i, u := range urls {
		if r.alertmanager {
			u = alertsEndpoint(u)
		}
		post := func(via http.RoundTripper, address netip.Addr) error {
			return send(replicaID(u, address), func(body any) error { return r.request(ctx, via, u, token, body) })
		}
		requests.Go(func() {
			switch {
			case r.transport != nil:
				results[i] = post(r.transport, netip.Addr{})
			case r.alertmanager:
				results[i] = r.postToReplicas(ctx, u, transport, post)
			default:
				results[i] = post(transport, netip.Addr{})
			}
		})
	}
	requests.Wait()
	return results
}

func (r *receiver) urls() ([]*url.URL, error) {
	text, err := readSecret(r.URL, r.URLFile)
	if err != nil {
		return nil, err
	}
	urls, err := config.ReceiverURLs(text, r.alertmanager)
	if err != nil {
		return nil, fmt.Errorf("%s %w", cmp.Or(r.URLFile, "the URL"), err)
	}
	return urls, nil
}

func (r *receiver) token() (string, error) {
	token, err := readSecret(r.Token, r.TokenFile)
	if token = strings.TrimSpace(token); strings.ContainsFunc(token, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return "", fmt.Errorf("%s is invalid; expected one bearer token, without spaces", cmp.Or(r.TokenFile, "the token"))
	}
	return token, err
}

func readSecret(value config.Secret, file string) (string, error) {
	if file == "" {
		return string(value), nil
	}
	content, err := textfile.Read(file, maxFileBytes)
	return string(content), err
}

// newTransport returns a transport for one post. Posts are too rare to benefit from persistent connections.
func (r *receiver) newTransport() (*http.Transport, error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	if r.caFile != "" {
		content, err := textfile.Read(r.caFile, maxFileBytes)
		if err != nil {
			return nil, err
		}
		roots, err := x509.SystemCertPool()
		if err != nil {
			roots = x509.NewCertPool()
		}
		if !roots.AppendCertsFromPEM(content) {
			return nil, fmt.Errorf("%s contains no PEM certificate", r.caFile)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	}
	return transport, nil
}

// errorCode matches response bodies such as "invalid_blocks". Other bodies may repeat the URL.
var errorCode = regexp.MustCompile(`^[a-z]{1,20}(_[a-z]{1,20}){1,4}$`)

func (r *receiver) request(ctx context.Context, via http.RoundTripper, u *url.URL, token string, body any) error {
	encoded, err := json.Marshal(body)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, u.String(), bytes.NewReader(encoded))
	if err != nil {
		return withoutAddress(err)
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", r.userAgent)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	client := &http.Client{
		Transport: via, Timeout: requestTimeout,
		// A redirect would turn the POST into a GET, whose success means nothing.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if err != nil {
		return withoutAddress(err)
	}
	defer response.Body.Close()
	if response.StatusCode/100 == 2 {
		return nil
	}
	failure := &statusError{status: response.StatusCode, retryAfter: retryAfter(response.Header.Get("Retry-After"))}
	text, _ := io.ReadAll(io.LimitReader(response.Body, 256)) // the status alone is enough
	if code := string(bytes.TrimSpace(text)); errorCode.MatchString(code) && !strings.Contains(u.String()+token, code) {
		failure.code = code
	}
	return failure
}

// retryAfter parses a Retry-After header, which holds seconds or a date. It returns 0 for any other value.
func retryAfter(value string) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, time.Until(at))
	}
	return 0
}

// withoutAddress replaces a request error with a fixed description, because net/http's errors quote the URL and the host.
func withoutAddress(err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return fmt.Errorf("cannot reach the receiver: %w", errno)
	}
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		return fmt.Errorf("the receiver did not respond within %v", requestTimeout)
	}
	switch {
	case errors.As(err, new(*net.DNSError)):
		return errors.New("cannot resolve the receiver's host name")
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return errors.New("the receiver's certificate is signed by an unknown CA; set notify.ca-file")
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return errors.New("the receiver's certificate has expired, or is not valid for its host name")
	case errors.Is(err, http.ErrSchemeMismatch):
		return errors.New("the receiver does not use TLS, but its URL starts with https://")
	}
	return errors.New("the receiver closed the connection, or sent an invalid response")
}
