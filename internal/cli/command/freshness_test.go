package command

import (
	"cmp"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/telemetry"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

// billingCluster populates c with a topic named orders and a stable group named billing, which broker 1 coordinates.
func billingCluster(t *testing.T, c *webtest.Cluster) *webtest.Cluster {
	c.Metadata(
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
	)
	c.Groups(0,
		`5 {"groupId":"billing","memberId":"m"} {"clientId":"c","clientHost":"/h","subscribedTopicNames":["orders"]}`,
		`3 {"groupId":"billing"} {"epoch":2,"metadataHash":"$hash orders"}`,
		`7 {"groupId":"billing","memberId":"m"} {"topicPartitions":[{"topicId":"$1","partitions":[0]}]}`,
		`6 {"groupId":"billing"} {"assignmentEpoch":2}`,
		`8 {"groupId":"billing","memberId":"m"} {"memberEpoch":2,"assignedPartitions":[{"topicId":"$1","partitions":[0]}]}`,
	)
	require.Equal(t, 1, c.View().NumGroups())
	return c
}

func forAllGroups(t *testing.T) *webtest.Cluster {
	return webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
}

// withoutMetadataLog returns a test cluster whose sidecar has read the group records of billingCluster, but not the
// metadata log.
func withoutMetadataLog(t *testing.T) *webtest.Cluster {
	c, donor := forAllGroups(t), forAllGroups(t)
	donor.Written = func(partition int32, raw []byte) {
		if partition == offsetslog.NoPartition {
			return
		}
		b, _, err := recordbatch.Split(raw)
		require.NoError(t, err)
		c.Assigned(offsetslog.Assignment{Known: true, Partitions: []int32{0}})
		sink := c.GroupsSink()
		sink.Resume(0)
		require.NoError(t, sink.Start(offsetslog.Start{TopicID: webtest.TopicID(9), Reason: offsetslog.Fresh}))
		require.NoError(t, sink.Append(offsetslog.NewBatch(0, &b, new(recordbatch.Decoder))))
		require.NoError(t, sink.Progress(offsetslog.Progress{Next: b.NextOffset(), End: b.NextOffset()}))
	}
	billingCluster(t, donor)
	require.Equal(t, 1, c.View().NumGroups())
	return c
}

var errRefusedConnection = errors.New("connection refused")

func controllerProblem(kind metadatalog.ProblemKind, since time.Time) *metadatalog.Problem {
	return &metadatalog.Problem{Kind: kind, Node: 3000, Address: "c0:9093", Err: errRefusedConnection, Advice: "fix it",
		Since: since}
}

func partitionProblem(kind offsetslog.ProblemKind, since time.Time) offsetslog.Progress {
	return offsetslog.Progress{End: 5,
		Problem: &offsetslog.Problem{Kind: kind, Node: 1, Err: errRefusedConnection, Since: since}}
}

// degradedStates lists the states in which a sidecar must not present its data as current. Each state lasts 35 seconds,
// and starts from billingCluster unless it defines its own start.
var degradedStates = []struct {
	name, log, state string
	start            func(*testing.T) *webtest.Cluster
	degrade          func(*testing.T, *webtest.Cluster)
}{
	{name: "just started", log: api.LogMetadata, state: api.StateUnknown, start: forAllGroups},
	{"no CLUSTER_ACTION", api.LogMetadata, api.StateUnknown, withoutMetadataLog,
		func(_ *testing.T, c *webtest.Cluster) {
			c.MetadataProgress(metadatalog.Progress{
				HighWatermark: kafka.UnknownOffset, Leader: kafka.NoNode,
				Problem: controllerProblem(metadatalog.NotAuthorized, c.Now()),
			})
		}},
	{"initial replay", api.LogMetadata, api.StateUnknown, nil, func(_ *testing.T, c *webtest.Cluster) {
		c.MetadataProgress(metadatalog.Progress{HighWatermark: 5000, Leader: 3000, Replaying: true})
	}},
	{"cluster down", api.LogMetadata, api.StateOutdated, nil, func(_ *testing.T, c *webtest.Cluster) {
		c.MetadataProgress(metadatalog.Progress{SilentSince: c.Now(),
			Problem: controllerProblem(metadatalog.Unreachable, c.Now())})
		c.GroupsProgress(partitionProblem(offsetslog.Unreachable, c.Now()))
	}},
	{"local broker gone", api.LogMetadata, api.StateOutdated, nil, func(_ *testing.T, c *webtest.Cluster) {
		c.MetadataProgress(metadatalog.Progress{Problem: controllerProblem(metadatalog.Unreachable, c.Now())})
	}},
	{"restored from the store", api.LogMetadata, api.StateOutdated, nil, func(_ *testing.T, c *webtest.Cluster) {
		c.MetadataProgress(metadatalog.Progress{HighWatermark: kafka.UnknownOffset, Leader: kafka.NoNode})
	}},
	{"refused record", api.LogMetadata, api.StateOutdated, nil, func(t *testing.T, c *webtest.Cluster) {
		next := c.MetadataPosition().Offset
		raw, err := recordbatch.Append(nil,
			recordbatch.Header{BaseOffset: next, LeaderEpoch: 1, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1},
			[]recordbatch.Record{{Offset: next, Value: []byte{1, 120, 0, 0}}}) // a record of the unknown type 120
		require.NoError(t, err)
		b, _, err := recordbatch.Split(raw)
		require.NoError(t, err)
		require.Error(t, c.MetadataSink().Append(&b))
	}},
	{"offsets unreadable", api.LogOffsets, api.StateOutdated, nil, func(_ *testing.T, c *webtest.Cluster) {
		c.GroupsProgress(partitionProblem(offsetslog.Corrupt, c.Now()))
	}},
	{"offsets partition never loaded", api.LogOffsets, api.StateUnknown, nil, func(_ *testing.T, c *webtest.Cluster) {
		c.Load(0, time.Second, 9, `3 {"groupId":"billing"} {"epoch":1}`)
		p := partitionProblem(offsetslog.Corrupt, c.Now())
		p.Loading = true
		c.GroupsProgress(p)
	}},
	{"offsets on the disk of a stopped broker", api.LogOffsets, api.StateOutdated, nil,
		func(_ *testing.T, c *webtest.Cluster) {
			c.GroupsProgress(offsetslog.Progress{End: 5, OnDisk: true, Replica: 2})
			c.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":0,"isr":[1]}`)
		}},
}

// These are the read-only commands and HTTP routes under test. The name "absent" refers to a resource that does not
// exist.
var (
	readOnlyCommands = []string{
		"status", "groups", "groups billing", "groups absent", "topics", "topics orders", "topics absent", "verify",
		"explain billing", "explain billing --epoch 9", "explain absent", "explain --all", "history",
		"history --group billing", "incidents", "incidents billing", "incidents absent",
		"history --topic absent", "advise", "advise billing", "whatif --restart-broker 1",
		"whatif --delete-topic absent",
	}
	readOnlyRoutes = []string{
		"/v1/status", "/v1/groups", "/v1/groups/billing", "/v1/groups/absent", "/v1/groups/billing/rebalances",
		"/v1/groups/absent/rebalances", "/v1/explanation?group=billing", "/v1/explanation?group=billing&epoch=9",
		"/v1/summaries",
		"/v1/timeline", "/v1/brokers", "/v1/rebalances", "/v1/advice", "/v1/changes", "/v1/topics", "/v1/topics/orders",
		"/v1/topics/absent", "/v1/subscriptions?first=a&last=z", "/v1/verify", "/v1/offset-events", "/v1/incidents",
		`/v1/whatif [{"kind":"restartBroker","broker":1}]`,
		`/v1/whatif [{"kind":"deleteTopic","topic":"absent"}]`,
	}
)

// These patterns match statements in the output that require current data, any metadata at all, or a current hash.
// Hashes have a separate pattern because a past rebalance also shows hashes, which depend only on the metadata at the
// time of that rebalance.
const (
	claimsOfCurrentData = `does not exist|no group "|no topic "|no longer exists|has not reached epoch|is stable again|no events (in|since)|missingTopics|` +
		`is healthy|No problem was found|broker 0|controller 0|(?m)^groups +\d+ Stable$`
	claimsOfMetadata = `no coordinator|coordinator: broker|\d brokers|no topics|will rebalance|"health": ?(\{|"healthy")|formerTopics|"coordinator": ?\d|` +
		`"(topics|brokers)": ?\[\]`
	claimsOfHashes = `\b(match|drift|pending|stale)\b|"computed": ?"|computed at`
)

var aboutPastRebalances = regexp.MustCompile(`^(explain|history)|rebalances|explanation`)

// needsOnlyMetadata reports whether request can be served from the metadata log alone, even if __consumer_offsets is
// unreadable.
func needsOnlyMetadata(request string) bool {
	return request == "/v1/brokers" || strings.Contains(request, "absent") && strings.Contains(request, "opic")
}

func serveCluster(t *testing.T, c *webtest.Cluster) string {
	var handler *web.Server
	meter, err := telemetry.NewMeter(telemetry.Options{
		ClusterID: func() string { return "" }, View: c.View, Stats: c.Stats,
		Ready: func() bool { return handler.Ready() }, Now: c.Now,
	})
	require.NoError(t, err)
	handler, err = web.New(web.Options{View: c.View, Metrics: meter.Handler(), Now: c.Now})
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// requestRoute sends a GET request for route, or a POST request if route is a path followed by a body.
func requestRoute(t *testing.T, url, route string) (status int, body string) {
	path, sent, isPost := strings.Cut(route, " ")
	r, err := http.NewRequestWithContext(t.Context(), map[bool]string{false: "GET", true: "POST"}[isPost], url+path,
		strings.NewReader(sent))
	require.NoError(t, err)
	response, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(content)
}

func firstReadinessReason(t *testing.T, url string) string {
	status, body := requestRoute(t, url, "/readyz")
	require.Equal(t, http.StatusServiceUnavailable, status)
	var ready struct{ Reasons []api.Reason }
	require.NoError(t, json.Unmarshal([]byte(body), &ready))
	return ready.Reasons[0].What
}

// expectation holds the reason, log and state that every output of a degraded sidecar must report.
type expectation struct{ reason, log, state string }

func (e expectation) noFalseClaims(t *testing.T, request, output string) {
	assert.NotRegexp(t, claimsOfCurrentData, output, request)
	if e.state == api.StateUnknown && e.log == api.LogMetadata {
		assert.NotRegexp(t, claimsOfMetadata, output, request)
		if !aboutPastRebalances.MatchString(request) {
			assert.NotRegexp(t, claimsOfHashes, output, request)
		}
	}
}

// labeled checks that JSON or YAML output reports the expected reason, log and state.
func (e expectation) labeled(t *testing.T, request, output string) {
	var parsed struct {
		NotCurrent []struct{ What, Log, State string } `yaml:"notCurrent"`
	}
	require.NoError(t, yaml.Unmarshal([]byte(output), &parsed), request)
	if assert.NotEmpty(t, parsed.NotCurrent, request) {
		first := parsed.NotCurrent[0]
		assert.Equal(t, e, expectation{first.What, first.Log, first.State}, request)
	}
}

func (e expectation) checkCommand(t *testing.T, command string) {
	for _, format := range []string{"text", "json", "yaml"} {
		line := command + " -o " + format
		o := runLine(line)
		if isUnsafe := strings.HasPrefix(command, "whatif") && o.code == cli.Found; !isUnsafe {
			assert.Equal(t, cli.Incomplete, o.code, "%s\n%s", line, o.stderr)
		}
		assert.Contains(t, o.stderr, e.reason, line)
		e.noFalseClaims(t, line, o.stdout+o.stderr)
		switch {
		case o.stdout == "":
			assert.True(t, strings.HasPrefix(o.stderr, "kraftside: "+e.reason), "%s\n%s", line, o.stderr)
		case format == "text":
			assert.True(t, strings.HasPrefix(o.stdout, e.reason), "%s\n%s", line, o.stdout)
		default:
			e.labeled(t, line, o.stdout)
		}
	}
}

func (e expectation) checkRoute(t *testing.T, url, route string) {
	status, body := requestRoute(t, url, route)
	e.noFalseClaims(t, route, body)
	if status == http.StatusOK {
		e.labeled(t, route, body)
		return
	}
	var failure api.Error
	require.NoError(t, json.Unmarshal([]byte(body), &failure), route)
	assert.Equal(t, http.StatusServiceUnavailable, status, route)
	assert.True(t, strings.HasPrefix(failure.Error.Message, e.reason), "%s\n%s", route, body)
}

// zeroMetrics lists the metrics that are 0 in billingCluster, keyed by the log that they depend on.
var zeroMetrics = map[string][]string{
	api.LogMetadata: {
		"brokers_down", "brokers_restart_blocked", "partitions_unhealthy", "metadata_lag_seconds",
		"metadata_lag_offsets",
		"groups", "group_verdicts", "rebalances_open",
	},
	api.LogOffsets: {"offsets_lag_offsets", "groups", "group_verdicts", "rebalances_open"},
}

func zeroSeries(name string) string { return fmt.Sprintf(`(?m)^kraftside_%s(\{.*\})? (0|-1)$`, name) }

func TestNoClaimsWithoutData(t *testing.T) {
	for _, s := range degradedStates {
		t.Run(s.name, func(t *testing.T) {
			var c *webtest.Cluster
			if s.start != nil {
				c = s.start(t)
			} else {
				c = billingCluster(t, forAllGroups(t))
			}
			if s.degrade != nil {
				s.degrade(t, c)
			}
			c.Wait(35 * time.Second)
			url := serveCluster(t, c)
			e := expectation{firstReadinessReason(t, url), s.log, s.state}
			unaffected := func(request string) bool { return s.log == api.LogOffsets && needsOnlyMetadata(request) }
			for _, command := range slices.DeleteFunc(slices.Clone(readOnlyCommands), unaffected) {
				e.checkCommand(t, command+" --server "+url)
			}
			for _, route := range slices.DeleteFunc(slices.Clone(readOnlyRoutes), unaffected) {
				e.checkRoute(t, url, route)
			}
			_, metrics := requestRoute(t, url, "/metrics")
			for _, name := range zeroMetrics[s.log] {
				assert.NotRegexp(t, zeroSeries(name), metrics)
			}
			assert.NotContains(t, e.reason, "are loading", "a problem is reported instead of the load that it blocks")
			if s.state == api.StateUnknown && s.log == api.LogMetadata {
				assert.NotRegexp(t, `(?m)^kraftside_brokers |verdict="match"`, metrics)
			}
			if s.name == "cluster down" {
				assert.NotRegexp(t, `no lag|active controller \d`, runLine("status --server "+url).stdout)
			}
		})
	}
}

// Short interruptions, such as a controller election or a partition leader election, do not change any output.
func TestShortInterruptionsAreCurrent(t *testing.T) {
	c := billingCluster(t, forAllGroups(t))
	c.MetadataProgress(metadatalog.Progress{SilentSince: c.Now(),
		Problem: controllerProblem(metadatalog.NoLeader, c.Now())})
	c.GroupsProgress(partitionProblem(offsetslog.NoLeader, c.Now()))
	c.Wait(4 * time.Second)
	url := serveCluster(t, c)
	for _, command := range readOnlyCommands {
		o := runLine(command + " --server " + url)
		want := []cli.Code{cli.OK, cli.Found}
		if strings.Contains(command, "absent") || strings.Contains(command, "--epoch") {
			want = []cli.Code{cli.NotFound}
		}
		if strings.HasPrefix(command, "whatif --restart") { // the voters are never known here
			want = []cli.Code{cli.Incomplete}
			assert.Empty(t, o.stderr, command)
		}
		assert.Contains(t, want, o.code, "%s\n%s", command, o.stderr)
	}
	for _, route := range readOnlyRoutes {
		status, body := requestRoute(t, url, route)
		assert.NotEqual(t, http.StatusServiceUnavailable, status, route)
		assert.NotContains(t, body, "notCurrent", route)
	}
}

func TestOwnProblemIsNamed(t *testing.T) {
	metadataFails := func(kind metadatalog.ProblemKind, err error) func(*webtest.Cluster) {
		return func(c *webtest.Cluster) {
			p := controllerProblem(kind, c.Now())
			p.Err = cmp.Or(err, p.Err)
			c.MetadataProgress(metadatalog.Progress{Problem: p})
		}
	}
	groupsFail := func(kind offsetslog.ProblemKind) func(*webtest.Cluster) {
		return func(c *webtest.Cluster) { c.GroupsProgress(partitionProblem(kind, c.Now())) }
	}
	expired := &net.OpError{Op: "remote error", Err: errors.New("tls: expired certificate")}
	for name, test := range map[string]struct {
		fail  func(*webtest.Cluster)
		isOwn bool
	}{
		"the controllers reject kraftside":   {metadataFails(metadatalog.NotAuthorized, nil), true},
		"the client certificate has expired": {metadataFails(metadatalog.Unreachable, expired), true},
		"the address is another cluster's":   {metadataFails(metadatalog.WrongCluster, nil), true},
		"the brokers reject kraftside":       {groupsFail(offsetslog.NotAuthorized), true},
		"the server has a new CA":            {metadataFails(metadatalog.Unreachable, x509.UnknownAuthorityError{}), false},
		"the controllers do not respond":     {metadataFails(metadatalog.Unreachable, nil), false},
		"a broker does not respond":          {groupsFail(offsetslog.Unreachable), false},
	} {
		t.Run(name, func(t *testing.T) {
			c := billingCluster(t, forAllGroups(t))
			test.fail(c)
			c.Wait(time.Minute)
			url := serveCluster(t, c)
			for _, command := range []string{"status", "explain --cluster"} {
				o := runLine(command + " --server " + url)
				assert.Equal(t, test.isOwn, strings.Contains(o.stdout, "kraftside's own problem"), "%s\n%s", command, o.stdout)
			}
		})
	}
}

func TestCurrentDataHasZeroMetrics(t *testing.T) {
	_, metrics := requestRoute(t, serveCluster(t, billingCluster(t, forAllGroups(t))), "/metrics")
	for _, name := range slices.Concat(zeroMetrics[api.LogMetadata], zeroMetrics[api.LogOffsets]) {
		assert.Regexp(t, zeroSeries(name), metrics)
	}
}

// TestOutdatedPeer queries broker 2's sidecar, which is up to date, about a group whose data comes from broker 1's
// sidecar, which is outdated.
func TestOutdatedPeer(t *testing.T) {
	t.Chdir(t.TempDir())
	c := &testCluster{t: t, port: "0", sidecars: make(map[kafka.NodeID]*testSidecar)}
	c.start(1, web.Access{})
	c.start(2, web.Access{})
	c.each(func(s *testSidecar) { billingCluster(t, s.Cluster) })
	c.sidecars[1].GroupsProgress(partitionProblem(offsetslog.NotAuthorized, c.sidecars[1].Now()))
	e := expectation{firstReadinessReason(t, c.expand("$1")), api.LogOffsets, api.StateOutdated}
	for _, command := range slices.DeleteFunc(slices.Clone(readOnlyCommands), needsOnlyMetadata) {
		e.checkCommand(t, c.expand(command+" --server $2"))
		e.checkCommand(t, c.expand(command+" --server $2 --server $1"))
	}
}
