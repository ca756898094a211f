package kafkaclient

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"strconv"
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
	roots, err := a.tokenRoots()
	if err != nil {
		return "", err
	}
	s := &a.security.SASL
	return a.tokens.get(ctx, func(ctx context.Context) (string, time.Time, error) {
		client := clientcredentials.Config{
			ClientID: s.Username, ClientSecret: secret, TokenURL: s.TokenURL, Scopes: strings.Fields(s.Scope),
		}
		if s.Audience != "" {
			client.EndpointParams = url.Values{"audience": {s.Audience}}
		}
		transport := http.DefaultTransport.(*http.Transport).Clone()
		transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}
		defer transport.CloseIdleConnections()
		ctx = context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: lenientTransport{transport}})
		token, err := client.Token(ctx)
		if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
			return "", time.Time{}, &tokenError{"the endpoint's certificate is signed by an unknown CA; set " +
				a.set("sasl.token-ca-file") + " to that CA's certificate"}
		} else if err != nil {
			return "", time.Time{}, newTokenError(err)
		}
		return token.AccessToken, token.Expiry, nil
	})
}

// tokenRoots returns the CAs that verify the token endpoint, or nil for the system trust store.
func (a *Access) tokenRoots() (*x509.CertPool, error) {
	s := &a.security.SASL
	roots, _, err := a.trustStore("sasl.token-ca", s.TokenCAFile, s.TokenCAText, s.TokenCAPassword)
	return roots, err
}

// lenientTransport normalizes the token responses that Kafka's clients accept and package oauth2 rejects: JSON with
// another content type, and an expires_in that is not an integer, as from Google's local auth server.
type lenientTransport struct{ next http.RoundTripper }

func (t lenientTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	original := response.Body
	defer original.Close()
	body, err := io.ReadAll(io.LimitReader(original, maxFile))
	if err != nil {
		return nil, err
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) == nil {
		seconds, err := strconv.ParseFloat(strings.Trim(string(fields["expires_in"]), `"`), 64)
		if delete(fields, "expires_in"); err == nil && math.Abs(seconds) <= math.MaxInt32 {
			fields["expires_in"] = strconv.AppendInt(nil, int64(math.Ceil(seconds)), 10)
		}
		if body, err = json.Marshal(fields); err != nil {
			return nil, err
		}
		response.Header.Set("Content-Type", "application/json")
	}
	response.Body, response.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return response, nil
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
