// Package playwright runs the web UI's tests in Chromium, for the packages of test/live.
package playwright

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

// Play runs a spec from internal/serve/ui/tests against the web UI at url. The spec can call next to advance the scenario.
func Play(t testing.TB, file, url string, next func()) {
	chromium, err := exec.LookPath("chromium")
	require.NoError(t, err, "install Chromium")
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { next() }))
	defer hook.Close()
	cmd := exec.CommandContext(t.Context(), "node_modules/.bin/playwright", "test", "-c", "tests", "--output", t.TempDir(), file+".spec.ts")
	cmd.Dir, cmd.Stdout, cmd.Stderr = "../../../internal/serve/ui", os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(), "PAGE_URL="+url, "NEXT_URL="+hook.URL, "CHROMIUM="+chromium)
	require.NoError(t, cmd.Run(), "make live SUITE=browser installs the dependencies")
}
