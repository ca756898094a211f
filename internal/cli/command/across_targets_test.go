package command

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/serve/protocolversion"
	"github.com/kraftside/kraftside/test/harness/recorded"
)

// saveTargets saves a recorded cluster as prod, a cluster without groups as dev, and a server that always fails as down.
func saveTargets(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", "")
	empty := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		protocolversion.Set(w.Header())
		if r.URL.Path == "/v1/groups" || r.URL.Path == "/v1/incidents" {
			_, _ = w.Write([]byte(`{}`))
			return
		}
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write([]byte(`{"error":{"code":"notFound","message":"no such group"}}`))
	}))
	t.Cleanup(empty.Close)
	down := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	t.Cleanup(down.Close)
	for name, url := range map[string]string{"prod": recorded.Serve(t, recorded.SixGroups), "dev": empty.URL, "down": down.URL} {
		require.Zero(t, runLine("target add "+name+" --server "+url).code)
	}
}

func TestAcrossTargets(t *testing.T) {
	saveTargets(t)
	for _, c := range []struct {
		line           string
		code           cli.Code
		stdout, stderr string
	}{
		{"explain mailer --targets dev,prod", cli.OK, `^== prod ==\n.*mailer`, `^$`},
		{"explain --group mailer --all-targets", cli.Incomplete, `^== prod ==\n.*mailer`, `^kraftside: target down: .*502.*\n$`},
		{"explain mailr --targets dev,prod", cli.NotFound, `^$`, `(?s)not found in any target.*prod: .*did you mean mailer`},
		{"explain mailr --all-targets", cli.Incomplete, `^$`, `not found in dev and prod, but`},
		{"explain mailer --all-targets --last 0", cli.BadUsage, `^$`, `^kraftside: explain: --last must be at least 1, got 0\n$`},
		{"explain mailer --all-targets -w", cli.BadUsage, `^$`, `--watch cannot be combined`},
		{"groups --all-targets --token-file x", cli.BadUsage, `^$`, `--token-file cannot be combined`},
		{"groups --target prod --target dev", cli.OK, `(?s)== dev ==.*== prod ==|== prod ==.*== dev ==`, `^$`},
		{"explain mailer --target prod --target dev", cli.OK, `^== prod ==\n.*mailer`, `^$`},
		{"groups --targets prod", cli.OK, `^GROUP`, `^$`},
		{"history --target prod --target dev", cli.BadUsage, `^$`, `history: specify one --target, .*\(got prod and dev\)`},
		{"groups --target prod --topic a --topic b", cli.BadUsage, `^$`, `--topic.* cannot be repeated, and is already "a"`},
		{"groups --metadata-dir a --metadata-dir b", cli.BadUsage, `^$`, `--metadata-dir.* cannot be repeated`},
		{"groups --targets dev,prod --kind stalled --kind fallingBehind", cli.OK, `== prod ==\nGROUP.*\nmailer .*\narchive .*\n(\n|$)`, `^$`},
		{"groups --targets dev,prod -o wide", cli.OK, `COORDINATOR`, `^$`},
		{"incidents --targets dev,prod", cli.OK, `== prod ==\nGROUP.*\nmailer +critical .*ongoing +stalled`, `^$`},
		{"incidents mailer --targets dev,prod", cli.OK, `^== prod ==\nGROUP`, `^$`},
	} {
		got := runLine(c.line)
		assert.Equal(t, c.code, got.code, c.line)
		assert.Regexp(t, c.stdout, got.stdout, c.line)
		assert.Regexp(t, c.stderr, got.stderr, c.line)
	}

	var all targetResults
	require.NoError(t, json.Unmarshal([]byte(runLine("groups mailer --all-targets -o json").stdout), &all))
	require.Len(t, all.Clusters, 3)
	for i, want := range []cli.Code{cli.NotFound, cli.Failed, cli.OK} {
		assert.Equal(t, want, all.Clusters[i].ExitCode)
		assert.Equal(t, want == cli.OK, all.Clusters[i].Result != nil)
	}
}
