package kafkaclient

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
)

func TestTokenEndpoint(t *testing.T) {
	var issued, refused atomic.Int32
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if id, secret, _ := r.BasicAuth(); id != "u" || secret != "right" {
			refused.Add(1)
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error":"invalid_client","error_description":"%s is wrong"}`, secret)
			return
		}
		assert.Equal(t, "read write", r.FormValue("scope"))
		fmt.Fprintf(w, `{"access_token":"t%d","expires_in":100}`, issued.Add(1))
	}))
	defer endpoint.Close()
	f := newFiles(t)
	s := password(f, config.OAuthBearer, "outdated")
	s.SASL.TokenURL, s.SASL.Scope, s.SASL.Extensions = endpoint.URL, "read write", []string{"logicalCluster=lkc-1"}
	a := New("kafka", s, "v1")

	_, err := a.Dial(t.Context(), "tcp", endpoint.Listener.Addr().String())
	require.EqualError(t, err, `request an OAuth token: status 401, error "invalid_client"`)
	require.Contains(t, a.Advice(err), "check kafka.sasl.token-url")
	before := refused.Load()
	_, again := a.oauth(t.Context())
	require.Equal(t, err, again)
	require.Equal(t, before, refused.Load(), "a failure is not retried immediately")

	f.write("password", []byte("right"))
	for _, want := range []string{"t1", "t2"} {
		a.tokens.until = time.Time{}
		for range 2 {
			auth, err := a.oauth(t.Context())
			require.NoError(t, err)
			require.Equal(t, want, auth.Token)
			require.Equal(t, map[string]string{"logicalCluster": "lkc-1"}, auth.Extensions)
		}
		require.WithinRange(t, a.tokens.until, time.Now().Add(time.Second), time.Now().Add(80*time.Second))
	}
}

// Java and librdkafka ignore the content type and expires_in, so identity providers get away with any form of either.
func TestTokenResponses(t *testing.T) {
	for _, c := range []struct {
		contentType, body string
		reused            time.Duration
	}{
		{"application/json", `{"access_token": "t", "expires_in": 3598.731204}`, 2879 * time.Second},
		{"application/json", `{"access_token": "t", "expires_in": "3600.0"}`, 2880 * time.Second},
		{"application/json", `{"access_token": "t", "expires_in": 3.6e3}`, 2880 * time.Second},
		{"application/json", `{"access_token": "t", "expires_in": "1h"}`, defaultCredentialLife},
		{"text/plain", `{"access_token": "t", "expires_in": 3600}`, 2880 * time.Second},
		{"application/x-www-form-urlencoded", `access_token=t&expires_in=3600`, 2880 * time.Second},
	} {
		endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", c.contentType)
			fmt.Fprint(w, c.body)
		}))
		t.Cleanup(endpoint.Close)
		s := password(newFiles(t), config.OAuthBearer, "secret")
		s.SASL.TokenURL = endpoint.URL
		a, began := New("kafka", s, "v1"), time.Now()
		token, err := a.fetchToken(t.Context())
		require.NoError(t, err, c.body)
		require.Equal(t, "t", token)
		require.WithinRange(t, a.tokens.until, began.Add(c.reused-time.Second), time.Now().Add(c.reused+time.Second), c.body)
	}
}

func TestTokenEndpointWithPrivateCA(t *testing.T) {
	endpoint := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"access_token":"for-%s"}`, r.FormValue("audience"))
	}))
	defer endpoint.Close()
	f := newFiles(t)
	s := password(f, config.OAuthBearer, "secret")
	s.SASL.TokenURL, s.SASL.Audience = endpoint.URL, "kafka"
	_, err := New("kafka", s, "v1").fetchToken(t.Context())
	require.ErrorContains(t, err, "set kafka.sasl.token-ca-file")

	s.SASL.TokenCAFile = f.write("idp.pem", []byte("not a certificate"))
	a := New("kafka", s, "v1")
	require.Equal(t, []string{"kafka.sasl.token-ca-file: " + s.SASL.TokenCAFile + ": no PEM certificate found"}, a.CheckFiles())
	f.write("idp.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: endpoint.Certificate().Raw}))
	token, err := a.fetchToken(t.Context())
	require.NoError(t, err)
	require.Equal(t, "for-kafka", token)
}
