package kafkaclient

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// fetchToken returns a token from the token endpoint, using the client credentials grant.
func (a *Access) fetchToken(ctx context.Context) (string, error) {
	secret, err := a.password()
	if err != nil {
		return "", err
	}
	s := &a.security.SASL
	return a.tokens.get(ctx, func(ctx context.Context) (string, time.Time, error) {
		client := clientcredentials.Config{
			ClientID: s.Username, ClientSecret: secret, TokenURL: s.TokenURL, Scopes: strings.Fields(s.Scope),
		}
		token, err := client.Token(ctx)
		if err != nil {
			return "", time.Time{}, newTokenError(err)
		}
		return token.AccessToken, token.Expiry, nil
	})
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
