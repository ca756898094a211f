package command

import (
	"fmt"
	"maps"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/telemetry"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// testCluster is a test cluster whose sidecars listen on loopback addresses, broker N's on 127.0.0.N, all on the same
// port. The logs that each sidecar receives are also written to disk.
type testCluster struct {
	t        *testing.T
	port     string // 0 until the first sidecar listens
	sidecars map[kafka.NodeID]*testSidecar
	order    []kafka.NodeID
}

type testSidecar struct {
	*webtest.Cluster
	server *httptest.Server
	lag    *lag.Tracker
}

// start starts a broker's sidecar, or a standalone sidecar for kafka.NoNode.
func (c *testCluster) start(node kafka.NodeID, access web.Access) {
	o := pipeline.Options{NodeID: node, Scope: pipeline.Local}
	host := fmt.Sprintf("127.0.0.%d", node)
	if node == kafka.NoNode {
		o.Scope, host = pipeline.All, "127.0.0.1"
	}
	l, err := net.Listen("tcp", host+":"+c.port)
	require.NoError(c.t, err)
	_, c.port, err = net.SplitHostPort(l.Addr().String())
	require.NoError(c.t, err)
	s := &testSidecar{Cluster: webtest.New(c.t, o)}
	s.Written = func(partition int32, batch []byte) { c.write(fmt.Sprintf("disk%d", node), partition, batch) }
	var handler *web.Server
	meter, err := telemetry.NewMeter(telemetry.Options{
		ClusterID: func() string { return "" }, View: func() *pipeline.View { return handler.OwnedView() },
		Stats: s.Stats, Ready: func() bool { return handler.Ready() }, Now: s.Now,
	})
	require.NoError(c.t, err)
	handler, err = web.New(web.Options{
		View: func() *pipeline.View { return s.View() }, Lag: func() *lag.Tracker { return s.lag },
		Commits: func(list []groups.CommittedOffset, partition int32, group string) []groups.CommittedOffset {
			return s.AppendOffsets(list, partition, group)
		},
		Version: "1.2.3", ClusterName: "prod", ClusterID: func() string { return "aaaaaaaaaaaaaaaaaaaaaa" },
		MetadataSource: func() string { return "quorum" }, GroupsSource: "kafka",
		Store:  func() store.Status { return store.Status{Persisting: true, Bytes: 3_500_000} },
		Access: access, Peers: web.Peers{Address: "127.0.0.{id}:" + c.port}, Now: s.Now, Metrics: meter.Handler(),
	})
	require.NoError(c.t, err)
	s.server = httptest.NewUnstartedServer(handler)
	s.server.Listener.Close()
	s.server.Listener = l
	s.server.Start()
	c.t.Cleanup(s.server.Close)
	c.sidecars[node] = s
	c.order = append(c.order, node)
}

// write appends a batch to a log on disk.
func (c *testCluster) write(disk string, partition int32, batch []byte) {
	name := logdir.PartitionName(kafka.OffsetsTopic, partition)
	if partition == offsetslog.NoPartition {
		name = logdir.PartitionName(kafka.MetadataTopic, 0)
	}
	dir := filepath.Join(disk, name)
	require.NoError(c.t, os.MkdirAll(dir, 0o755))
	f, err := os.OpenFile(filepath.Join(dir, "00000000000000000000.log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	require.NoError(c.t, err)
	defer f.Close()
	_, err = f.Write(batch)
	require.NoError(c.t, err)
}

func (c *testCluster) each(do func(*testSidecar)) {
	for _, node := range c.order {
		do(c.sidecars[node])
	}
}

// run runs the command lines in input and returns their output. $N expands to the URL of broker N's sidecar, and $0 to
// the standalone sidecar's URL. Double-quoted words may contain escape sequences.
func (c *testCluster) run(input string) string {
	var b strings.Builder
	for line := range strings.Lines(input) {
		var args []string
		for word := range strings.FieldsSeq(line) {
			word = c.expand(word)
			if unquoted, err := strconv.Unquote(word); err == nil {
				word = unquoted
			}
			args = append(args, word)
		}
		o := runArgs(args)
		b.WriteString(o.stdout)
		for l := range strings.Lines(o.stderr) {
			b.WriteString("! " + l)
		}
		if o.code != cli.OK {
			fmt.Fprintf(&b, "exit %d\n", o.code)
		}
	}
	return strings.ReplaceAll(b.String(), ":"+c.port, ":PORT")
}

// sidecarNames matches the placeholders $0 to $9, which stand for sidecar URLs in command lines.
var sidecarNames = regexp.MustCompile(`\$([0-9])`)

// expand replaces the placeholders $0 to $9 in text with the corresponding sidecar URLs.
func (c *testCluster) expand(text string) string {
	return sidecarNames.ReplaceAllStringFunc(text, func(name string) string {
		return "http://127.0.0." + max(name[1:], "1") + ":" + c.port
	})
}

// The files under testdata/asked are sessions with the sidecars of a cluster,
// each in its own directory. Commands:
//
//	sidecar [node=N] [token]  starts the sidecar of broker N, or one for all
//	                          groups; token makes it require a token
//	metadata [node=N]         appends records to the metadata log, for that
//	                          sidecar or for all
//	offsets partition=N       appends records to that partition of
//	                          __consumer_offsets, for those that follow it
//	load partition=N [node=N] a partition is being loaded
//	behind [node=N]           the metadata tail of a sidecar lags
//	coordinator [group=G state=S]
//	                          broker 1 reports that the group is rebalancing (one member per
//	                          line), or that no group is
//	wait seconds=N            advances the clock
//	stop node=N               stops a sidecar
//	file name=F               writes a file
//	cut name=F at=N           truncates a file to N bytes
//	flip name=F at=N          corrupts a byte of a file
//	trouble                   gives the standalone sidecar a cluster with lagging groups
//	env                       sets variables, one NAME=VALUE per line
//	run                       runs command lines
func TestAsked(t *testing.T) {
	sessions, err := filepath.Abs("testdata/asked")
	require.NoError(t, err)
	datadriven.Walk(t, sessions, func(t *testing.T, path string) {
		t.Chdir(t.TempDir())
		for _, name := range append(slices.Collect(maps.Values(config.ClientVariables)), "HTTP_PROXY", "http_proxy") {
			t.Setenv(name, "")
		}
		c := &testCluster{t: t, port: "0", sidecars: make(map[kafka.NodeID]*testSidecar)}
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string { return c.command(t, d) })
	})
}

func (c *testCluster) command(t *testing.T, d *datadriven.TestData) string {
	number := func(name string, otherwise int) int {
		d.MaybeScanArgs(t, name, &otherwise)
		return otherwise
	}
	var name string
	d.MaybeScanArgs(t, "name", &name)
	node, partition := kafka.NodeID(number("node", -1)), int32(number("partition", 0))
	lines := strings.Split(d.Input, "\n")
	switch d.Cmd {
	case "sidecar":
		access := web.Access{}
		if d.HasArg("token") {
			require.NoError(t, os.WriteFile("tokens", []byte("right\n"), 0o600))
			access.TokenFile = "tokens"
		}
		c.start(node, access)
	case "trouble":
		synctest.Test(t, func(t *testing.T) {
			w := lagtest.New(t, nil)
			w.Trouble()
			c.sidecars[node].Cluster, c.sidecars[node].lag = w.Cluster, w.Tracker
		})
	case "metadata":
		c.each(func(s *testSidecar) {
			if !d.HasArg("node") || s == c.sidecars[node] {
				s.Metadata(lines...)
			}
		})
	case "offsets":
		c.each(func(s *testSidecar) {
			for _, p := range s.View().Assignment.Partitions {
				if p == partition {
					s.Groups(partition, lines...)
				}
			}
		})
	case "load":
		c.sidecars[node].Load(partition, 4*time.Second, 4, lines...)
	case "behind":
		c.sidecars[node].MetadataProgress(metadatalog.Progress{HighWatermark: 5000, Leader: 3000})
	case "coordinator":
		c.each(func(s *testSidecar) { s.CoordinatorTold(1, rebalancing(t, d, s.Now())) })
	case "wait":
		c.each(func(s *testSidecar) { s.Wait(time.Duration(number("seconds", 0)) * time.Second) })
	case "stop":
		c.sidecars[node].server.Close()
	case "file":
		require.NoError(t, os.WriteFile(name, []byte(d.Input), 0o600))
	case "cut":
		require.NoError(t, os.Truncate(name, int64(number("at", 0))))
	case "flip":
		(&world{t: t}).damage(name, number("at", 0), false)
	case "env":
		for _, line := range lines {
			name, value, _ := strings.Cut(line, "=")
			t.Setenv(name, c.expand(value))
		}
	case "run":
		return c.run(d.Input)
	default:
		t.Fatalf("%s: no such command %q", d.Pos, d.Cmd)
	}
	return ""
}

func rebalancing(t *testing.T, d *datadriven.TestData, now time.Time) map[string]*pipeline.Rebalancing {
	if !d.HasArg("group") {
		return nil
	}
	var group, state string
	d.ScanArgs(t, "group", &group)
	d.ScanArgs(t, "state", &state)
	r := &pipeline.Rebalancing{State: groups.State(state), Since: now.UnixMilli()}
	for line := range strings.Lines(d.Input) {
		words := strings.Fields(line)
		r.Members = append(r.Members, pipeline.Joining{MemberID: words[0], ClientID: words[1], ClientHost: words[2]})
	}
	return map[string]*pipeline.Rebalancing{group: r}
}

// TestNoSecretInResponses runs every query against metadata full of secrets, and checks that none leaks.
func TestNoSecretInResponses(t *testing.T) {
	t.Chdir(t.TempDir())
	writeSecrets(t)
	for _, format := range display.Formats() {
		for _, line := range []string{"topics --metadata-dir sound", "status --metadata-dir sound", "topics --metadata-dir broken"} {
			o := runLine(line + " -o " + format)
			require.NotEmpty(t, o.stdout+o.stderr)
			for what, secret := range secrets {
				for _, form := range forms(secret) {
					require.NotContains(t, o.stdout+o.stderr, form, "%s shows the %s", line, what)
				}
			}
		}
	}
}
