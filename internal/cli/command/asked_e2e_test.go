//go:build e2e && unix

package command

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/topichash"
)

const (
	pollInterval = 200 * time.Millisecond
	heartbeat    = 5 * time.Second // Kafka's default
)

// TestAskedBesideKafka checks that querying one of three sidecars on a live cluster gives the same results as reading
// copies of the brokers' log directories, both while all hashes match and after unregistering a broker makes them
// stale.
func TestAskedBesideKafka(t *testing.T) {
	cluster := realkafka.Start(t, realkafka.Config{Controllers: 1, Properties: map[string]string{
		"offsets.topic.num.partitions": "6", "offsets.topic.replication.factor": "3",
	}})
	_, err := cluster.Admin().CreateTopics(t.Context(), 4, 3, nil, "orders", "returns", "sunk")
	require.NoError(t, err)
	for i, topics := range [][]string{{"orders"}, {"orders", "returns"}, {"returns"}} {
		join(t, cluster, kgo.ConsumerGroup(fmt.Sprintf("consumers-%d", i)), kgo.ServerSideBalancer(),
			kgo.Balancers(kgo.RangeBalancer()), kgo.ConsumeTopics(topics...))
	}
	join(t, cluster, kgo.ShareGroup("shares"), kgo.ConsumeTopics("orders"))
	joinStreams(t, cluster, "streams", "sunk", "orders", "returns")
	server := startLocals(t, cluster)

	for _, want := range []topichash.Verdict{topichash.Match, topichash.Stale} {
		live := awaitVerdicts(t, server, want)
		copies := awaitSame(t, cluster, live)

		o := runLine("verify --fail-on stale " + server)
		require.Equal(t, want == topichash.Stale, o.code == cli.Found, "%+v", o)
		o = runLine("topics orders -o json " + server)
		require.Equal(t, cli.OK, o.code, "%+v", o)
		require.Equal(t, firstHash(t, o), firstHash(t, runLine("topics orders -o json "+copies)))
		if want == topichash.Stale {
			continue
		}
		require.NoError(t, cluster.StopBroker(3))
		// Stopping the broker changes the topics' metadata and moves coordinators. Unregister it only after heartbeats
		// have made the coordinators recompute their hashes.
		for begin := time.Now(); time.Since(begin) < 3*heartbeat; {
			awaitVerdicts(t, server, topichash.Match)
			time.Sleep(pollInterval)
		}
		require.NoError(t, cluster.UnregisterBroker(t.Context(), 3))
	}
}

// join starts a group member that polls until the test ends.
func join(t *testing.T, cluster *realkafka.Cluster, options ...kgo.Opt) {
	groupmember.ForTest(t, nil, append(options, kgo.SeedBrokers(cluster.Bootstrap()...),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.MetadataMaxAge(2*time.Second))...)
}

// joinStreams starts a streams group member that copies its source topics to the sink topic.
func joinStreams(t *testing.T, cluster *realkafka.Cluster, group, sink string, sources ...string) {
	m, err := cluster.NewStreamsMember(context.WithoutCancel(t.Context()), group, group+"-client")
	require.NoError(t, err)
	require.NoError(t, m.Start(realkafka.Pass, sink, sources...))
	t.Cleanup(func() { require.NoError(t, m.Stop()) })
}

// startLocals starts a sidecar for each broker, and returns the command-line flag that selects the first sidecar as the
// server.
func startLocals(t *testing.T, cluster *realkafka.Cluster) (flag string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	_, port, err := net.SplitHostPort(l.Addr().String())
	require.NoError(t, err)
	require.NoError(t, l.Close())
	for _, id := range cluster.BrokerIDs() {
		c := config.Default()
		c.NodeID, c.Groups.Scope = kafka.NodeID(id), config.ScopeLocal
		c.Metadata.Source, c.Metadata.Controllers = config.SourceQuorum, cluster.ControllerBootstrap()
		c.Kafka.Bootstrap = cluster.Bootstrap()
		c.Admin.Listen = ""
		c.HTTP.Listen, c.Peers.Address = fmt.Sprintf("127.0.0.%d:%s", id, port), "127.0.0.{id}"
		runUntilCleanup(t, c)
	}
	return "--server http://127.0.0.1:" + port
}

// hash is the reported state of a group's hash.
type hash struct {
	Stored, Computed string
	Verdict          topichash.Verdict
}

func askGroups(t *testing.T, flags string) outcome {
	return runLine("groups -o json --type consumer,share,streams " + flags)
}

func hashesOf(t *testing.T, o outcome) map[string]hash {
	t.Helper()
	var a answer.Groups
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &a), "%+v", o)
	all := make(map[string]hash)
	for _, g := range a.Groups {
		h := g.MetadataHash
		require.NotNil(t, h.Stored, g.Group)
		all[g.Group] = hash{fmt.Sprint(*h.Stored), fmt.Sprint(*h.Computed), topichash.Verdict(h.Verdict)}
	}
	return all
}

// awaitVerdicts waits until every group has the wanted verdict and no sidecar is missing.
func awaitVerdicts(t *testing.T, server string, want topichash.Verdict) map[string]hash {
	t.Helper()
	var o outcome
	await.Until(t, "all groups are "+string(want), func() error {
		if o = askGroups(t, server); o.code != cli.OK || !settled(o, want) {
			return fmt.Errorf("exit %d %s%s", o.code, o.stdout, o.stderr)
		}
		return nil
	})
	return hashesOf(t, o)
}

// awaitSame waits until copies of the log directories yield the same hashes as the live sidecars, and returns the
// command-line flags for reading the copies. Offline commands use the newest record's timestamp as the current time,
// which lags slightly.
func awaitSame(t *testing.T, cluster *realkafka.Cluster, live map[string]hash) (copies string) {
	await.Until(t, "the log files give the same hashes", func() error {
		copies = copyLogs(t, cluster)
		if got := hashesOf(t, askGroups(t, copies)); !maps.Equal(live, got) {
			return fmt.Errorf("live: %v\nfrom the files: %v", live, got)
		}
		return nil
	})
	return copies
}

func settled(o outcome, want topichash.Verdict) bool {
	var a answer.Groups
	if json.Unmarshal([]byte(o.stdout), &a) != nil || len(a.Groups) != 5 {
		return false
	}
	for _, g := range a.Groups {
		if g.MetadataHash.Verdict != string(want) || g.State != "Stable" {
			return false
		}
	}
	return true
}

// copyLogs copies the brokers' log directories, and returns the command-line flags for reading the copies.
func copyLogs(t *testing.T, cluster *realkafka.Cluster) (flags string) {
	dir := t.TempDir()
	for _, id := range cluster.BrokerIDs() {
		to := filepath.Join(dir, fmt.Sprint(id))
		require.NoError(t, realkafka.CopyDir(cluster.LogDir(id), to))
		flags += " --offsets-dir " + to
	}
	return "--metadata-dir " + filepath.Join(dir, "1") + flags
}

func firstHash(t *testing.T, o outcome) string {
	var a answer.Topics
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &a), "%+v", o)
	return fmt.Sprint(*a.Topics[0].Hash.Kafka)
}

// runUntilCleanup runs a sidecar in this process until the test ends.
func runUntilCleanup(t *testing.T, c *config.Config) {
	s, err := sidecar.Start(c, "", "e2e", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Wait(ctx) }()
	t.Cleanup(func() {
		cancel()
		require.NoError(t, <-ended)
	})
}
