package command

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/telemetry"
)

// In the queries below, GROUP and TOPIC stand for random names from the recording, which the simulated
// sidecar may not know. BROKER is a random broker ID, and DIR the directory with the logs.

// simRoutes lists the HTTP requests that the simulation sends. A request with a body is a POST.
var simRoutes = []string{
	"/healthz", "/readyz", "/metrics", "/v1/status", "/v1/groups", "/v1/groups/GROUP",
	"/v1/groups/GROUP/rebalances?last=100",
	"/v1/explanation?group=GROUP", "/v1/summaries", "/v1/timeline?last=48h", "/v1/brokers", "/v1/rebalances?limit=20",
	"/v1/advice", "/v1/offset-events", "/v1/coverage", "/v1/coverage?group=GROUP", "/v1/backfill {}",
	"/v1/changes?limit=20", "/v1/topics", "/v1/topics/TOPIC", "/v1/subscriptions?first=a&last=z", "/v1/verify",
	"/v1/events", "/v1/ends {}", "/v1/openapi.json", "/v1/incidents", "/v1/snapshot?readings&claims&records",
	"/v1/lag?group=GROUP", "/v1/report?group=GROUP", "/v1/broker-log {}",
	"/v1/risks", "/v1/evidence", "/v1/evidence?group=GROUP", "/v1/diagnosis", "/v1/diagnosis?broker=BROKER", "/v1/diagnosis?topic=TOPIC",
	`/v1/whatif [{"kind":"rack","broker":BROKER,"rack":"elsewhere"}]`,
}

// simCommands lists the command lines that query a sidecar or log files. Each entry is a set of alternatives, of which
// the simulation runs one.
var simCommands = [][]string{
	{"status"},
	{"groups", "groups GROUP"},
	{"topics", "topics TOPIC"},
	{"incidents --since 2020-01-01", "incidents GROUP"},
	{"explain GROUP", "explain GROUP --last 100", "explain --all --since 2020-01-01"},
	{"explain --cluster", "explain --broker BROKER", "explain --topic TOPIC"},
	{"history --since 2020-01-01", "history --since 2020-01-01 --group GROUP",
		"history --since 2020-01-01 --topic TOPIC"},
	{"advise --since 2020-01-01", "advise GROUP --since 2020-01-01"},
	{"report --since 2020-01-01", "report GROUP --since 2020-01-01", "explain GROUP --at 1m"},
	{"evidence", "evidence GROUP", "evidence --broker BROKER --at 1m", "evidence --topic TOPIC --since 2020-01-01"},
	{"verify"},
	{"risks"},
	{"brokers"},
	{
		"whatif --restart-broker BROKER", "whatif --rack BROKER=elsewhere", "whatif --unregister-broker BROKER",
		"whatif --delete-topic TOPIC",
		"whatif --add-partitions TOPIC=64", "whatif --create-topic added=2", "whatif --move-coordinator 0=BROKER",
		"whatif --upgrade-from 4.0",
	},
}

// simFileCommands lists the simulation's command lines that can only read log files.
var simFileCommands = [][]string{
	{"check DIR"},
	{"dump DIR/__cluster_metadata-0", "dump DIR"},
	{"diff DIR/__cluster_metadata-0@100 DIR/__cluster_metadata-0"},
}

// TestSimulationCoversQueries fails when a route or a command is added that the simulation does not call.
func TestSimulationCoversQueries(t *testing.T) {
	source, err := os.ReadFile("../../serve/web/server.go")
	require.NoError(t, err)
	routes := regexp.MustCompile(`\("(/\w[^"]*)", `).FindAllSubmatch(source, -1)
	require.NotEmpty(t, routes)
	for _, match := range routes {
		route := strings.NewReplacer("{group}", "GROUP", "{topic}", "TOPIC").Replace(string(match[1]))
		called := func(line string) bool {
			return strings.FieldsFunc(line, func(c rune) bool { return c == '?' || c == ' ' })[0] == route
		}
		require.True(t, slices.ContainsFunc(simRoutes, called), "add %s to simRoutes", route)
	}
	for _, c := range commands(new(display.Output)) {
		// mcp is a server whose tools run the other commands.
		isQuery := c.Flags().Lookup("metadata-dir") != nil && c.Name() != "mcp"
		readsFiles := slices.ContainsFunc(tasks, func(t task) bool {
			return strings.Contains(t.title, "log files") && slices.Contains(t.commands, c.Name())
		})
		if readsFiles || isQuery {
			called := func(lines []string) bool { return strings.Fields(lines[0])[0] == c.Name() }
			require.True(t, slices.ContainsFunc(slices.Concat(simCommands, simFileCommands), called),
				"add %s to simCommands", c.Name())
		}
	}
}

// fill returns query with its placeholders replaced by values.
func (p *simPlan) fill(query string, escape func(string) string) string {
	return strings.NewReplacer(
		"GROUP", escape(oneOf(p.rand, p.recording.groups...)), "TOPIC", oneOf(p.rand, p.recording.topics...), "BROKER",
		fmt.Sprint(1+p.rand.IntN(3)),
	).Replace(query)
}

// querySidecar calls every route and every command on the current view of a sidecar.
func (c *simChecker) querySidecar(s *simSidecar) {
	var storeStatus func() store.Status
	if s.store != nil {
		storeStatus = s.store.Status
	}
	clusterID := func() string { return "" }
	meter, err := telemetry.NewMeter(telemetry.Options{
		View: s.View, Stats: s.Stats, Store: storeStatus, ClusterID: clusterID, Ready: func() bool { return true },
		Now: s.clock, Commits: s.AppendOffsets,
	})
	require.NoError(c.t, err)
	defer func() { require.NoError(c.t, meter.Shutdown(c.t.Context())) }()
	handler, err := web.New(web.Options{
		View: s.View, Tallies: s.Tallies, Store: storeStatus, ClusterID: clusterID, MetadataSource: func() string {
			return "quorum"
		},
		GroupsSource: "kafka", Access: web.Access{AllowAnonymous: true}, Now: s.clock, Metrics: meter.Handler(),
		Commits: s.AppendOffsets,
	})
	require.NoError(c.t, err)
	for _, route := range simRoutes {
		c.request(handler, c.plan.fill(route, url.PathEscape))
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer c.failOnPanic(r.URL.String()) // net/http would only log it
		handler.ServeHTTP(w, r)
	}))
	defer server.Close()
	for _, lines := range simCommands {
		c.command(oneOf(c.plan.rand, lines...)+" --server "+server.URL, c.format(), "", s.clock())
	}
}

// queryFiles runs every command on a copy of the logs.
func (c *simChecker) queryFiles() {
	const source = " --metadata-dir DIR --offsets-dir DIR"
	dir := c.t.TempDir()
	c.plan.readable().write(c.t, dir)
	_, last := c.plan.recording.span()
	now := time.UnixMilli(last)
	c.checkExplainAll(c.command("explain --all --since 2020-01-01"+source, "json", dir, now))
	for _, lines := range simCommands {
		c.command(oneOf(c.plan.rand, lines...)+source, c.format(), dir, now)
	}
	for _, lines := range simFileCommands {
		c.command(oneOf(c.plan.rand, lines...), "text", dir, now)
	}
}

func (c *simChecker) format() string { return oneOf(c.plan.rand, "text", "wide", "json") }

func (c *simChecker) request(handler http.Handler, route string) {
	defer c.failOnPanic(route)
	target, body, isPost := strings.Cut(route, " ")
	method := http.MethodGet
	if isPost {
		method = http.MethodPost
	}
	ctx, cancel := context.WithCancel(c.t.Context())
	defer cancel()
	if target == "/v1/events" {
		cancel() // the stream has no end of its own
	}
	w := httptest.NewRecorder()
	handler.ServeHTTP(w,
		httptest.NewRequestWithContext(ctx, method, "http://localhost"+target, strings.NewReader(body)))
	switch w.Code {
	case http.StatusOK, http.StatusNotFound, http.StatusServiceUnavailable:
	case http.StatusBadRequest, http.StatusUnprocessableEntity:
		if target != "/v1/whatif" { // a random change may not fit the cluster
			c.failf("status", "%s: status %d: %s", route, w.Code, w.Body)
		}
	default:
		c.failf("status", "%s: status %d: %s", route, w.Code, w.Body)
	}
	c.checkOutput(route, w.Body.Bytes())
}

// command runs a command line and returns its standard output.
func (c *simChecker) command(line, format, dir string, now time.Time) []byte {
	args := append(strings.Fields(line), "-o", format)
	for i := range args {
		args[i] = strings.Replace(c.plan.fill(args[i], strings.Clone), "DIR", dir, 1)
	}
	line = strings.Join(args, " ")
	defer c.failOnPanic(line)
	var stdout, stderr bytes.Buffer
	code := run(args,
		&display.Output{Out: &stdout, Err: &stderr, Clock: humanize.Clock{Now: now}, Now: func() time.Time { return now }})
	// A random change may not fit the cluster.
	refused := code == cli.BadUsage && args[0] == "whatif"
	if !refused && !slices.Contains([]cli.Code{cli.OK, cli.Found, cli.NotFound, cli.Incomplete}, code) {
		c.failf("status", "%s: exit code %d: %s", line, code, &stderr)
	}
	if args[0] != "dump" { // it prints Kafka's own fields, in which -1 means none
		c.checkOutput(line, stdout.Bytes())
	}
	return stdout.Bytes()
}

// failOnPanic turns a panic into a failure of this seed, so that the other seeds still run. Defer it.
func (c *simChecker) failOnPanic(what string) {
	if v := recover(); v != nil {
		c.failf("panic", "%s: %v\n%s", what, v, debug.Stack())
	}
}
