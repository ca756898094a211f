//go:build unix

package scale

import (
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/command"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

var selected = flag.String("queries", "", "make BenchmarkGrowth run only the queries that match this `regexp`")

// queries lists what BenchmarkGrowth measures. A request with a limit fetches all pages. A command queries the instance unless it
// names FILES, the log directory. group-000000 is stalled, and group-000001 is healthy.
var queries = strings.Split(`GET /healthz
GET /readyz
GET /metrics
GET /v1/status
GET /v1/brokers?detail=true
GET /v1/diagnosis?cluster=true
GET /v1/diagnosis?broker=2
GET /v1/diagnosis?topic=topic-000001
GET /v1/topics
GET /v1/topics?limit=1000
GET /v1/topics/topic-000000
GET /v1/subscriptions?first=topic-000000&last=topic-000099
GET /v1/groups
GET /v1/groups?limit=1000
GET /v1/groups?topic=topic-000000
GET /v1/summaries?limit=1000
GET /v1/summaries?severity=critical,warning&limit=1000
GET /v1/verify
GET /v1/groups/group-000000
GET /v1/groups/group-000001
POST /v1/groups/group-000000 {}
GET /v1/groups/group-000000/rebalances
POST /v1/groups/group-000000/rebalances {}
GET /v1/explanation?group=group-000000
GET /v1/lag?group=group-000000&detail=true
GET /v1/coverage?group=group-000000
GET /v1/advice?limit=1000
GET /v1/advice?group=group-000000
GET /v1/rebalances
GET /v1/rebalances?limit=1000
GET /v1/changes?limit=1000
GET /v1/changes?topic=topic-000000
GET /v1/offset-events?limit=1000
GET /v1/incidents?subjects=all&limit=1000
GET /v1/incidents?group=group-000000
GET /v1/timeline
GET /v1/timeline?group=group-000000
GET /v1/evidence
GET /v1/evidence?group=group-000000
GET /v1/risks
GET /v1/report
GET /v1/report?group=group-000000
POST /v1/whatif?limit=1000 [{"kind":"restartBroker","broker":2}]
kraftside version
kraftside status
kraftside status -o json
kraftside topics
kraftside topics -o wide
kraftside topics -o json
kraftside topics topic-000000
kraftside groups
kraftside groups -o json
kraftside groups group-000000
kraftside explain group-000000
kraftside explain group-000001
kraftside explain --all
kraftside explain --cluster
kraftside explain --broker 2
kraftside explain --topic topic-000000
kraftside evidence
kraftside brokers
kraftside risks
kraftside incidents
kraftside history
kraftside history --group group-000000
kraftside report --since 1h
kraftside advise
kraftside verify
kraftside whatif --restart-broker 2
kraftside whatif --rack 2=b
kraftside whatif --delete-topic topic-000000
kraftside topics --metadata-dir FILES --offsets-dir FILES
kraftside dump FILES/__cluster_metadata-0
kraftside diff FILES/__cluster_metadata-0@4 FILES/__cluster_metadata-0
kraftside check FILES
MCP status {}
MCP explain {"group":"group-000000"}
MCP evidence {}
MCP brokers {}
MCP risks {}
MCP verify {}
MCP incidents {}
MCP report {}
MCP history {}
MCP topics {}
MCP groups {}
MCP whatif {"restartBrokers":[2]}`, "\n")

// unmeasured lists the routes and commands that have no query, by the reason.
var unmeasured = map[string][]string{
	"serves an embedded file": {"/", "/icon.svg", "/licences.txt", "/manual", "/page.css", "/page.js", "/v1/openapi.json"},
	"never ends":              {"/v1/events", "run"},
	"serves other queries":    {"mcp", "ui"},
	"reads no topic or group": {"completion", "config", "demo", "help", "notify", "preflight", "render", "target", "upgrade-in-place"},
}

// TestMain lets the test binary stand in for kraftside, which saves a build. Its first argument is then that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "kraftside" {
		command.Main()
	}
	m.Run()
}

// BenchmarkGrowth prints the cost of each query with 300, 3,000 and 30,000 topics and groups.
func BenchmarkGrowth(b *testing.B) {
	var instances []*instance
	for _, n := range []int{300, 3_000, 30_000} {
		instances = append(instances, newInstance(b, n))
	}
	fmt.Printf("\n%-72s %26s %6s %29s %6s\n", "300, 3,000 and 30,000 topics and groups", "CPU time, ms", "growth", "output, kB", "growth")
	isSelected := regexp.MustCompile(*selected).MatchString
	for _, query := range queries {
		if !isSelected(query) {
			continue
		}
		var ms, kB [3]float64
		for i, in := range instances {
			c := cheapest(func() int { return in.run(query) })
			ms[i], kB[i] = c.cpu.Seconds()*1e3, float64(c.bytes)/1e3
		}
		fmt.Printf("%-72s %8.1f %8.1f %8.1f %5.1fx %9.1f %9.1f %9.1f %5.1fx\n", query,
			ms[0], ms[1], ms[2], ms[2]/ms[1], kB[0], kB[1], kB[2], kB[2]/kB[1])
	}
	b.ReportMetric(0, "ns/op")
}

// cheapest returns the cheapest of three runs, or of fewer if they take more than a second.
func cheapest(run func() (bytes int)) cost {
	best := measure(run)
	for total, runs := best.cpu, 1; runs < 3 && total < time.Second; runs++ {
		c := measure(run)
		total += c.cpu
		if c.cpu < best.cpu {
			best = c
		}
	}
	return best
}

// Each route, command and MCP tool has a query, or a reason for having none.
func TestQueriesCoverEverything(t *testing.T) {
	in := newInstance(t, 300)
	var status api.Groups[api.Group]
	require.NoError(t, json.Unmarshal(in.get("groups?kind=stuck"), &status))
	require.Len(t, status.Groups, 3)

	exempt := slices.Concat(slices.Collect(maps.Values(unmeasured))...)
	check := func(kind, name string) {
		pattern := regexp.MustCompile(`^` + kind + ` ` + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(name, `[^/]+`) + `($|[ ?])`)
		assert.True(t, slices.Contains(exempt, name) || slices.ContainsFunc(queries, pattern.MatchString), "add a query for %s %s", kind, name)
	}
	var document struct {
		Paths map[string]map[string]struct{ Tags []string }
	}
	require.NoError(t, json.Unmarshal(in.get("openapi.json"), &document))
	for path, operations := range document.Paths {
		for method, o := range operations {
			if !slices.Contains(o.Tags, "Peers") { // these need several sidecars and their collectors; see test/bench/peers
				check(strings.ToUpper(method), path)
			}
		}
	}
	completions, err := in.kraftside("__complete", "").Output()
	require.NoError(t, err)
	require.Contains(t, string(completions), "topics\t")
	for line := range strings.Lines(string(completions)) {
		if name, _, isCommand := strings.Cut(line, "\t"); isCommand {
			check("kraftside", name)
		}
	}
	session := in.connect()
	defer session.Close()
	for tool, err := range session.Tools(t.Context(), nil) {
		require.NoError(t, err)
		check("MCP", tool.Name)
	}
}

// instance serves a cluster whose logs are also in a directory.
type instance struct {
	*sidecar
	files string
}

// newInstance serves three brokers with n topics, each of which has two partitions and its own group. One group in 100 is stalled.
func newInstance(tb testing.TB, n int) *instance {
	logs, files := emptyLogs(tb), tb.TempDir()
	segments := make(map[string][]byte)
	logs.Written = func(partition int32, batch []byte) {
		name := logdir.PartitionName(kafka.OffsetsTopic, partition)
		if partition == offsetslog.NoPartition {
			name = logdir.PartitionName(kafka.MetadataTopic, 0)
		}
		segments[name] = append(segments[name], batch...)
	}
	logs.Wait(time.Now().Add(-15 * time.Minute).Sub(logs.Now())) // commands use the real clock for their default periods
	c := newCluster(tb, logs, 2)
	c.Metadata(`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":false}`, `RegisterBrokerRecord {"brokerId":3,"brokerEpoch":1,"fenced":false}`)

	var ids, lines, stalled, healthy []string
	topics := make(map[string]topic)
	for i := range n {
		number := i * 7919 % n // topics are not created in the order of their names
		id, t := fmt.Sprintf("group-%06d", number), topic{name: fmt.Sprintf("topic-%06d", number)}
		binary.BigEndian.PutUint32(t.id[:], uint32(number+1))
		ids, topics[id] = append(ids, id), t
		if number%100 == 0 {
			stalled = append(stalled, id)
		} else {
			healthy = append(healthy, id)
		}
		lines = append(lines, fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, t.name, t.id))
		for p := range c.partitions {
			lines = append(lines, fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[1,2,3],"isr":[1,2,3],"leader":%d}`,
				t.id, p, 1+(i+p)%3))
		}
	}
	for batch := range slices.Chunk(lines, len(lines)/100) {
		c.Metadata(batch...)
	}
	for id, t := range topics {
		t.hash = c.Hash(t.name)
		topics[id] = t
	}
	c.topicOf = func(group string) topic { return topics[group] }
	slices.Reverse(ids) // the last groups keep their rebalances
	c.join(ids)
	c.commit(stalled, 0, c.end())
	for range 2 {
		c.consume(nil, healthy)
		c.settle()
		c.sweep()
	}

	for name, segment := range segments {
		require.NoError(tb, os.Mkdir(filepath.Join(files, name), 0o700))
		require.NoError(tb, os.WriteFile(filepath.Join(files, name, "00000000000000000000.log"), segment, 0o600))
	}
	logs.Written = nil
	return &instance{serve(c), files}
}

// run runs one of the queries, and returns the size of its output.
func (in *instance) run(query string) (bytes int) {
	words := strings.Fields(strings.ReplaceAll(query, "FILES", in.files))
	switch words[0] {
	case "kraftside":
		cmd := in.kraftside(words[1:]...)
		out, _ := cmd.CombinedOutput() // the exit code is checked below
		require.Contains(in.tb, []cli.Code{cli.OK, cli.Found, cli.Incomplete}, cli.Code(cmd.ProcessState.ExitCode()), "%s: %.1000s", query, out)
		return len(out)
	case "MCP":
		session := in.connect()
		defer session.Close() // the server's CPU time counts once it has exited
		result, err := session.CallTool(in.tb.Context(), &mcp.CallToolParams{Name: words[1], Arguments: json.RawMessage(words[2])})
		require.NoError(in.tb, err)
		out := in.cluster.json(result)
		require.False(in.tb, result.IsError, "%s: %.1000s", query, out)
		return len(out)
	}
	return in.request(words[0], words[1], strings.Join(words[2:], " "))
}

// kraftside returns a command whose default source is the instance, and which finds no settings of the user.
func (in *instance) kraftside(args ...string) *exec.Cmd {
	self, err := os.Executable()
	require.NoError(in.tb, err)
	cmd := exec.CommandContext(in.tb.Context(), self, args...)
	cmd.Args[0], cmd.Env = "kraftside", []string{"HOME=" + in.files, "KRAFTSIDE_SERVER=" + in.url}
	return cmd
}

func (in *instance) connect() *mcp.ClientSession {
	client := mcp.NewClient(&mcp.Implementation{Name: "benchmark"}, nil)
	session, err := client.Connect(in.tb.Context(), &mcp.CommandTransport{Command: in.kraftside("mcp")}, nil)
	require.NoError(in.tb, err)
	return session
}
