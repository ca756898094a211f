package kafkaclient

import (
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
