package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
)

func TestNotifyTest(t *testing.T) {
	bodies := make(chan []byte, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/secret" {
			http.NotFound(w, r)
			return
		}
		body, _ := io.ReadAll(r.Body)
		bodies <- body
	}))
	defer receiver.Close()
	o := runLine("notify test")
	require.Equal(t, cli.BadUsage, o.code)
	require.Contains(t, o.stderr, "set KRAFTSIDE_NOTIFY_WEBHOOK_URL")

	t.Setenv("KRAFTSIDE_NOTIFY_WEBHOOK_URL", "hooks.example/secret")
	o = runLine("notify test")
	require.Equal(t, cli.BadUsage, o.code)
	require.Contains(t, o.stderr, "KRAFTSIDE_NOTIFY_WEBHOOK_URL is invalid")
	require.NotContains(t, o.stderr, "secret")

	t.Setenv("KRAFTSIDE_NOTIFY_WEBHOOK_URL", receiver.URL+"/secret")
	o = runLine("notify test --notify.webhook.format slack")
	require.Equal(t, cli.OK, o.code, o.stderr)
	require.Equal(t, "webhook: accepted the sample\n", o.stdout)
	require.Contains(t, string(<-bodies), `"blocks"`)
	require.NotContains(t, runLine("config check --bootstrap-server b:9092").stdout, "/secret")

	t.Setenv("KRAFTSIDE_NOTIFY_ALERTMANAGER_URL", receiver.URL)
	o = runLine("notify test")
	require.Equal(t, cli.Failed, o.code)
	require.Equal(t, "alertmanager: the receiver responded with status 404 Not Found\nwebhook: accepted the sample\n", o.stdout)
}

func TestConfigCheckDecodesReceiverFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte("a secret\n"), 0o600))
	o := runLine("config check --bootstrap-server b:9092 --notify.webhook.url-file " + path + " --notify.webhook.token-file " + path +
		" --notify.ca-file " + path)
	require.Equal(t, cli.OK, o.code, o.stderr)
	require.Equal(t, 3, strings.Count(o.stderr, "note: "+path), o.stderr)
	require.NotContains(t, o.stderr, "a secret")
}
