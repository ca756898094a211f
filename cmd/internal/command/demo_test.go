package command

import (
	"encoding/json"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/cmd/internal/cli"
	"github.com/kraftside/kraftside/test/recorded"
	"github.com/kraftside/kraftside/web/api"
)

func TestDemoOnce(t *testing.T) {
	o := runLine("demo --once --speed 1000000")
	require.Zero(t, o.code, o.stderr)
	require.Empty(t, o.stderr)
	require.Regexp(t, `^\d\d:\d\d:\d\d CET  The consumers of mailer, billing and payments start\n(.*\n){5}\d+ metadata changes, .* 0 mismatches\n`, o.stdout)
	require.Equal(t, len(demoScenarios), strings.Count(o.stdout, "\n$ kraftside explain "))
	require.NotContains(t, o.stdout, "UTC")
	require.NotContains(t, o.stdout, "\x1b")

	var counts map[string]int
	o = runLine("demo --once -o json")
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &counts))
	require.Zero(t, counts["mismatches"])
	require.NotZero(t, counts["hashesCompared"])
}

func TestDemoUsage(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	for line, want := range map[string]outcome{
		"demo --speed -1": {code: cli.BadUsage, stderr: "kraftside: demo: --speed -1 is negative; use 1 for real time\n"},
		"demo orders":     {code: cli.BadUsage, stderr: "kraftside: demo: expected no arguments (got 1 argument); see kraftside demo --help\n"},
		"demo --http.listen " + taken.Addr().String(): {code: cli.Failed, stderr: "kraftside: demo: listen tcp " + taken.Addr().String() +
			": bind: address already in use; change --http.listen, or use --once to run without a server\n"},
		"demo --http.listen 127.0.0.1:0 --admin.listen " + taken.Addr().String(): {code: cli.Failed, stderr: "kraftside: demo: listen tcp " +
			taken.Addr().String() + ": bind: address already in use; change --admin.listen (an empty value disables the endpoint)\n"},
	} {
		require.Equal(t, want, runLine(line))
	}
}

// A replay shows what its scenario was recorded for: a poison pill, a past quota, a slow consumer and a rolling deployment.
func TestRecordedDiagnoses(t *testing.T) {
	address := recorded.Serve(t, recorded.SixGroups)
	var listed struct{ Groups []api.Group }
	getJSON(t, address+"/v1/groups", &listed)
	problems := make(map[string]string)
	for _, g := range listed.Groups {
		require.Empty(t, g.Diagnosis.Unchecked, g.Group)
		if f := g.Diagnosis.Problem(); f != nil {
			problems[g.Group] = f.Kind
		}
	}
	require.Equal(t, map[string]string{"mailer": "stuck", "archive": "fallingBehind"}, problems)
	require.Regexp(t, `(?s)warning incident .* lasted .*quota.* recovered`, runLine("explain archive -o wide --server "+address).stdout)
	require.Contains(t, runLine("advise --server "+address).stdout, "Use static membership")
	require.Contains(t, runLine("explain reports --server "+address).stdout, "Why    3 members restarted")
}

// A replay's clock stops where the recording ends, so all commands must measure their periods from that time.
func TestRecordedPeriodsAgree(t *testing.T) {
	address := recorded.Serve(t, recorded.SixGroups)
	query := func(line string) string { return runLine(line + " --server " + address).stdout }
	require.Regexp(t, `most rebalances in the last 15 minutes of the log\n  (payments +consumer|reports +classic) +8\n`, query("status"))
	require.Contains(t, query("explain --all"), "31 rebalances in 6 groups in the last hour of the log")
	require.Contains(t, query("explain --all --since 140s"), "1 rebalance in 1 group in the last 140s of the log")
	require.Contains(t, query("advise --since 140s"), "1 rebalance in 1 group in the last 140s of the log")
	require.Contains(t, query("history --since 140s"), "reports  generation 8")
	require.Contains(t, query("explain mailer --at 1m"), "mailer had a critical incident")
	require.Regexp(t, `"formerTopics": \{\s*"\S{22}": "returns"`, query("explain payments --epoch 7 -o json"))
	require.Contains(t, query("history --topic returns"), "Topic returns was deleted, and with it the offsets of payments")
	require.Contains(t, query("explain reports --since 140s"), "before the end of the log)")
}

func getJSON(t *testing.T, url string, v any) {
	resp, err := http.Get(url)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.Equal(t, http.StatusOK, resp.StatusCode)
	require.NoError(t, json.NewDecoder(resp.Body).Decode(v))
}
