package kafkaclient

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

const (
	// tokenRetry is how long a failed token request is remembered. Every connection needs a token, so without it an
	// outage of the token endpoint would multiply the requests to it.
	tokenRetry = 5 * time.Second
	// defaultTokenLife is assumed if the token endpoint does not report a lifetime.
	defaultTokenLife = time.Minute
)

// tokenCache holds the result of the last request to an OAuth token endpoint.
type tokenCache struct {
	mu    sync.Mutex
	token string
	err   error
	until time.Time
}

// fetchToken returns a token from the token endpoint, using the client credentials grant. A token is reused for 80% of
// its lifetime, as in Java, because a broker ends the session when the token expires (KIP-368).
func (a *Access) fetchToken(ctx context.Context) (string, error) {
	c, s := a.tokens, &a.security.SASL
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Now().Before(c.until) {
		return c.token, c.err
	}
	secret, err := a.password()
	if err != nil {
		return "", err
	}
	// Other connections wait for this request, so it must not end with the first caller.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), dialTimeout)
	defer cancel()
	client := clientcredentials.Config{
		ClientID: s.Username, ClientSecret: secret, TokenURL: s.TokenURL, Scopes: strings.Fields(s.Scope),
	}
	token, err := client.Token(ctx)
	switch now := time.Now(); {
	case err != nil:
		c.token, c.err, c.until = "", newTokenError(err), now.Add(tokenRetry)
	case token.Expiry.IsZero():
		c.token, c.err, c.until = token.AccessToken, nil, now.Add(defaultTokenLife)
	default:
		c.token, c.err, c.until = token.AccessToken, nil, now.Add(token.Expiry.Sub(now)/5*4)
	}
	return c.token, c.err
}

// tokenError reports a failed request to the token endpoint. It omits the URL and the response body, which may contain
// secrets, and does not wrap the cause, which callers would attribute to the broker.
type tokenError struct{ cause string }

func newTokenError(err error) error {
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		return &tokenError{strings.TrimSuffix(
			fmt.Sprintf("status %d, error %.40q", refused.Response.StatusCode, refused.ErrorCode), `, error ""`)}
	}
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err
	}
	return &tokenError{err.Error()}
}

func (e *tokenError) Error() string { return "request an OAuth token: " + e.cause }
