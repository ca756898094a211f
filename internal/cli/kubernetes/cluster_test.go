package kubernetes

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// A kubeconfig with auth-provider: oidc authenticates with its ID token. An expired token is refreshed and saved.
func TestOIDCKubeconfig(t *testing.T) {
	idToken := func(validFor time.Duration) string {
		return "e30." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, time.Now().Add(validFor).Unix())) + ".sig"
	}
	valid, refreshed := idToken(time.Hour), idToken(2*time.Hour)
	for name, c := range map[string]struct{ stored, want string }{"valid": {valid, valid}, "expired": {idToken(-time.Hour), refreshed}} {
		t.Run(name, func(t *testing.T) {
			issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				if r.FormValue("refresh_token") == "refresh" {
					fmt.Fprintf(w, `{"access_token":"a","id_token":%q}`, refreshed)
					return
				}
				fmt.Fprintf(w, `{"token_endpoint":"http://%s/token"}`, r.Host)
			}))
			defer issuer.Close()
			// client-go sends credentials only over TLS.
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				if r.Header.Get("Authorization") != "Bearer "+c.want {
					w.WriteHeader(http.StatusUnauthorized)
					return
				}
				fmt.Fprint(w, `{"apiVersion":"v1","kind":"PodList"}`)
			}))
			defer server.Close()
			file := filepath.Join(t.TempDir(), "kubeconfig")
			require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, `apiVersion: v1
kind: Config
current-context: c
contexts: [{name: c, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: %q, insecure-skip-tls-verify: true}}]
users:
- name: u
  user:
    auth-provider:
      name: oidc
      config: {idp-issuer-url: %q, client-id: %s, id-token: %s, refresh-token: refresh}
`, server.URL, issuer.URL, name, c.stored), 0o600))

			cluster, err := Connect(Access{Kubeconfig: file})
			require.NoError(t, err)
			_, err = cluster.in(pods).List(t.Context(), metav1.ListOptions{})
			require.NoError(t, err)
			saved, err := os.ReadFile(file)
			require.NoError(t, err)
			require.Contains(t, string(saved), c.want)
		})
	}
}
