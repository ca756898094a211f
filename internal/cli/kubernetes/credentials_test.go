package kubernetes

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCredentialPluginRunsBeforeTheFirstRequest(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "/api", r.URL.Path)
		assert.Equal(t, "Bearer signed-in", r.Header.Get("Authorization"))
	}))
	defer server.Close()
	dir := t.TempDir()
	const credential = `{"apiVersion":"client.authentication.k8s.io/v1","kind":"ExecCredential","status":{"token":"signed-in"}}`
	script := fmt.Sprintf("cd %s; echo >>runs; until [ -e approved ]; do sleep 0.01; done; echo '%s'", dir, credential)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config"), fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: c,
		clusters: [{name: c, cluster: {server: %q, insecure-skip-tls-verify: true}}], contexts: [{name: c, context: {cluster: c, user: u}}],
		users: [{name: u, user: {exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: sh, args: [-c, %q]}}}]}`,
		server.URL, script), 0o600))
	c, err := Connect(Access{Kubeconfig: filepath.Join(dir, "config")})
	require.NoError(t, err)

	assert.ErrorContains(t, c.AwaitCredentials(time.Millisecond), "the credential plugin sh has not finished")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "approved"), nil, 0o600))
	require.NoError(t, c.AwaitCredentials(time.Minute))

	client, url, err := c.HTTP()
	require.NoError(t, err)
	response, err := client.Get(url + "/api")
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	runs, err := os.ReadFile(filepath.Join(dir, "runs"))
	require.NoError(t, err)
	assert.Len(t, runs, 1, "the request uses the cached credential")
}
