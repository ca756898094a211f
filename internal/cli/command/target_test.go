package command

import (
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/serve/protocolversion"
	"github.com/kraftside/kraftside/internal/serve/tokentls"
)

func TestTargets(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", "")
	t.Setenv("KRAFTSIDE_SERVER_TOKEN_FILE", "of-another-cluster")
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("token", []byte("secret\r\n"), 0o600))
	keys := tokentls.Keys{tokentls.NewKey("secret")}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		protocolversion.Set(w.Header())
		if r.URL.Path != "/v1/groups" || !keys.Accept(r.TLS) {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = w.Write([]byte(`{"groups":[{"group":"payments"}],"error":{"code":"notFound"}}`))
	}))
	// The error only reports that the server was closed.
	go func() { _ = tokentls.Serve(server.Config, server.Listener, func() tokentls.Keys { return keys }) }()
	defer server.Config.Close()
	server.URL = "http://" + server.Listener.Addr().String()
	require.Contains(t, runLine("target add prod --token-file token --server "+server.URL).stdout, "1 target in ")
	t.Chdir(t.TempDir())
	require.Contains(t, runLine("groups --target prod -o json").stdout, "payments")
	for line, why := range map[string]string{
		"groups --target prd":                            "prod",
		"groups --target prod --server " + server.URL:    "either --target or --server, not both",
		"topics --target prod --metadata-dir .":          "--target cannot be combined with --metadata-dir",
		"target add lab":                                 "needs a server, a bootstrap server, or",
		"target add lab -n kafka --server " + server.URL: "both a server and Kubernetes settings",
		"target add a/b --server " + server.URL:          "invalid target name",
		"target remove lab":                              "target lab not found",
	} {
		o := runLine(line)
		require.Equal(t, cli.BadUsage, o.code, line)
		require.Contains(t, o.stderr, why)
	}
	t.Setenv("KRAFTSIDE_TARGET", "prod")
	require.Contains(t, runLine("groups -o json").stdout, "payments")
	require.Contains(t, runLine("target remove prod").stdout, "0 targets in ")
}
