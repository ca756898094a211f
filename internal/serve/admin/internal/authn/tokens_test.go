package authn

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// keySet returns a JWKS with one Ed25519 key, which is the example in RFC 8037.
func keySet(id string) string {
	return `{"keys":[{"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo","kid":"` + id + `"}]}`
}

func TestRemovedKeyIsDistrusted(t *testing.T) {
	var body atomic.Value
	var fetches atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fetches.Add(1)
		_, _ = w.Write([]byte(body.Load().(string)))
	}))
	defer server.Close()
	tokens, err := newTokens(TokenConfig{Keys: server.URL})
	require.NoError(t, err)
	now := time.Now()
	for _, step := range []struct {
		name       string
		after      time.Duration
		served, id string
		trusted    bool
		fetches    int32
	}{
		{"first use", 0, keySet("a"), "a", true, 1},
		{"cached", 59 * time.Minute, keySet("b"), "a", true, 1},
		{"removed", time.Minute, keySet("b"), "a", false, 2},
		{"its replacement", 0, keySet("b"), "b", true, 2},
		{"an outage keeps the keys", time.Hour, `{"error":"unavailable"}`, "b", true, 3},
		{"an outage is not retried immediately", 59 * time.Second, `{"keys":[]}`, "b", true, 3},
		{"the last key is removed", time.Second, `{"keys":[]}`, "b", false, 4},
	} {
		now = now.Add(step.after)
		body.Store(step.served)
		_, err := tokens.key(step.id, now)
		require.Equal(t, step.trusted, err == nil, step.name)
		require.Equal(t, step.fetches, fetches.Load(), step.name)
	}
}

func TestEmptiedKeyFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "keys")
	require.NoError(t, os.WriteFile(path, []byte(keySet("a")), 0o600))
	tokens, err := newTokens(TokenConfig{Keys: path})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, []byte(`{"keys":[]}`), 0o600))
	_, err = tokens.key("a", time.Now())
	require.ErrorIs(t, err, errUnknownKey)
	_, err = newTokens(TokenConfig{Keys: path})
	require.ErrorIs(t, err, errNoKeys, "at startup, an empty key set is a mistake")
}
