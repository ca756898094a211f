package command

import (
	"bytes"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/test/harness/recorded"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/web/api"
)

// runningDemo is what a demo printed before it began to wait for queries.
type runningDemo struct{ story, nextSteps string }

// These patterns find the demo's addresses in runningDemo.nextSteps.
var (
	demoURL       = regexp.MustCompile(`http://[0-9.]+:[0-9]+`)
	demoBootstrap = regexp.MustCompile(`([0-9.:]+) as the bootstrap server`)
)

// startDemoWith plays the demo, and serves it on free ports until the test ends.
func startDemoWith(t *testing.T, flags demoFlags) runningDemo {
	flags.listen, flags.admin = "127.0.0.1:0", "127.0.0.1:0"
	read, write := io.Pipe()
	var narration bytes.Buffer
	ended := make(chan error, 1)
	go func() {
		// Times have a date unless the recording is from today, so the clock must not be the real one.
		later := time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)
		out := &display.Output{
			Out: &narration, Err: write, Format: display.TextFormat, Unicode: true,
			Clock: humanize.Clock{Now: later}, Now: func() time.Time { return later },
		}
		ended <- runDemo(t.Context(), out, flags)
		write.Close()
	}()
	t.Cleanup(func() { require.NoError(t, <-ended) })
	steps := make([]byte, 2000)
	n, err := read.Read(steps)
	require.NoError(t, err)
	return runningDemo{narration.String(), string(steps[:n])}
}

// A demo that stops early shows nothing that was recorded later.
func TestDemoUntil(t *testing.T) {
	sampling.Skip(t)
	d := startDemoWith(t, demoFlags{until: 4 * time.Minute})
	server := " --server " + demoURL.FindString(d.nextSteps)
	require.Contains(t, d.story, "Broker 3 starts in rack-4")
	require.NotContains(t, d.story, "ACL")
	require.Contains(t, d.nextSteps, "kraftside verify")
	require.Equal(t, cli.Found, runLine("verify --fail-on stale"+server).code)
	billing := runLine("explain billing --pods" + server).stdout
	require.Contains(t, billing, "OK  billing is keeping up", "the rollout comes later")
	require.Contains(t, billing, "Not used")

	require.Contains(t, runLine("demo --once --until 1h").stdout, "$ kraftside explain payments", "the recording is shorter")
}

func TestDemoOnce(t *testing.T) {
	o := runLine("demo --once --speed 1000000")
	require.Zero(t, o.code, o.stderr)
	require.Empty(t, o.stderr)
	require.Regexp(t, `^\d\d:\d\d:\d\d CET  The consumers of mailer, billing and payments start\n(.*\n){6}\d+ metadata changes, .* 0 mismatches\n`, o.stdout)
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
		"demo --speed -1":  {code: cli.BadUsage, stderr: "kraftside: demo: --speed -1 is negative; use 1 for real time\n"},
		"demo --until -1s": {code: cli.BadUsage, stderr: "kraftside: demo: --until -1s is negative; it is the time since the start of the recording\n"},
		"demo --telemetry.otlp.endpoint jaeger:4317": {code: cli.BadUsage, stderr: "kraftside: demo: --telemetry.otlp.endpoint: " +
			"expected http://HOST:PORT or https://HOST:PORT, without credentials\n"},
		"demo --telemetry.otlp.protocol udp": {code: cli.BadUsage, stderr: "kraftside: demo: --telemetry.otlp.protocol is \"udp\"; expected grpc or http\n"},
		"demo orders":                        {code: cli.BadUsage, stderr: "kraftside: demo: expected no arguments (got 1 argument); see kraftside demo --help\n"},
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
		require.Empty(t, g.Diagnosis.UncheckedConditions, g.Group)
		if f := g.Diagnosis.Problem(); f != nil {
			problems[g.Group] = f.Kind
		}
	}
	require.Equal(t, map[string]string{"mailer": "stuck", "archive": "fallingBehind"}, problems)
	require.Regexp(t, `Before .*archive was .* for .*quota`, runLine("explain archive -o wide --server "+address).stdout)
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
