//go:build e2e

package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/bench/traffic"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

const (
	// program is the binary that make build writes.
	program = "../../../bin/kraftside"
	// The first two share the largest partition of __consumer_offsets, which has a sixth of the log. The third has an average one.
	healthy, poisoned, typical = "healthy", "poisoned", "poisoned-10"
	// stallTime is long enough for a stall to get a cause.
	stallTime = 3 * time.Minute
)

// BenchmarkOneShot prints how long explain takes with --bootstrap-server, as medians of three, and checks its diagnosis:
//
//	make build && go test -tags e2e -timeout 30m -bench OneShot ./test/bench/ready
func BenchmarkOneShot(b *testing.B) {
	cluster := realkafka.Start(b, clusterConfig)
	near := cluster.Bootstrap()[0]
	link := proxy.New(b)
	link.Latency, link.HidesControllers = 250*time.Millisecond, true
	far := link.Kafka(near, nil)
	startGroups(b, cluster)

	classPath, err := jvm.ClassPath(b.Context(), jvm.Newest)
	require.NoError(b, err)
	// These are the options of kafka-run-class.sh.
	timeCommand(b, "1,000 groups", "CURRENT-OFFSET", "java", "-Xmx256M", "-XX:+UseG1GC", "-cp", classPath,
		"org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", "--describe", "--bootstrap-server", near, "--group", healthy)
	explain := func(setup, address string, ids ...string) {
		for _, id := range ids {
			want := map[string]string{healthy: "is keeping up", poisoned: "a poison pill", typical: "a poison pill"}[id]
			for binary := range strings.SplitSeq(*programs, ",") {
				timeCommand(b, setup, want, binary, "explain", "--bootstrap-server", address, id)
			}
		}
	}
	explain("1,000 groups", near, healthy, poisoned)
	explain("250 ms", far, healthy, poisoned)
	if *isSmall {
		return
	}
	require.NoError(b, fill(b.Context(), cluster, 2e9))
	explain("2 GB", near, healthy, poisoned, typical)
	explain("2 GB and 250 ms", far, typical)
}

// startGroups starts three real consumers, of which two stop in one partition, and creates 997 groups that only have offsets.
func startGroups(b *testing.B, cluster *realkafka.Cluster) {
	const count, poison = 6, 30
	ctx, seeds := b.Context(), kgo.SeedBrokers(cluster.Bootstrap()...)
	created, err := cluster.Admin().CreateTopic(ctx, count, 1, nil, "payments")
	require.NoError(b, err)
	client, err := kgo.NewClient(seeds, kgo.DefaultProduceTopic(created.Topic), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	require.NoError(b, err)
	b.Cleanup(client.Close)
	go func() {
		for pause.For(ctx, time.Second/count) == nil {
			client.Produce(ctx, kgo.StringRecord("payment"), nil)
		}
	}()
	for n, id := range []string{healthy, poisoned, typical} {
		groupmember.ForTest(b, func(_ context.Context, member *kgo.Client, r *kgo.Record) {
			if id == healthy || int(r.Partition) != n || r.Offset < poison {
				member.MarkCommitRecords(r)
			}
		}, seeds, kgo.ConsumerGroup(id), kgo.ConsumeTopics(created.Topic), kgo.AutoCommitMarks())
	}
	<-time.After(poison * time.Second)
	stalled := time.After(stallTime)
	var commits errgroup.Group
	commits.SetLimit(20)
	for n := range int64(997) {
		g := traffic.NewGroup(client, fmt.Sprint("idle-", n), traffic.Topic{Name: created.Topic, ID: created.ID, Partitions: count})
		commits.Go(func() error { return g.Commit(ctx, n%20) })
	}
	require.NoError(b, commits.Wait())
	<-stalled
}

// timeCommand runs a command three times, and checks that its output contains want.
func timeCommand(b *testing.B, setup, want, binary string, args ...string) {
	var seconds []float64
	var output []byte
	for range 3 {
		began := time.Now()
		var err error
		output, err = exec.CommandContext(b.Context(), binary, args...).CombinedOutput()
		seconds = append(seconds, time.Since(began).Seconds())
		assert.NoError(b, err, "%s", output)
		assert.Contains(b, strings.Join(strings.Fields(string(output)), " "), want)
	}
	slices.Sort(seconds)
	fmt.Printf("%s, %s, %s: %.2f s %.2f\n    %.200q\n", setup, binary, args[len(args)-1], seconds[1], seconds, output)
}
