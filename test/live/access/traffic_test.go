//go:build e2e && unix

package access

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

const (
	trafficTopics     = 50
	trafficPartitions = 6
	commitInterval    = 30 * time.Second
)

// readOnly lists the requests that a sidecar may send to a cluster without transactions or share groups.
var readOnly = []kmsg.Key{
	kmsg.ApiVersions, kmsg.Metadata, kmsg.Fetch, kmsg.FetchSnapshot, kmsg.ListOffsets, kmsg.ListGroups, kmsg.DescribeGroups,
	kmsg.ConsumerGroupDescribe, kmsg.OffsetFetch, kmsg.DescribeCluster, kmsg.DescribeConfigs, kmsg.DescribeQuorum,
	kmsg.DescribeLogDirs, kmsg.ListConfigResources, kmsg.ListPartitionReassignments, kmsg.DescribeTopicPartitions,
}

// observed is a sidecar whose traffic is counted.
type observed struct {
	*sidecar
	proxy    *proxy.Proxy
	requests atomic.Int64
}

// TestTraffic measures what each level costs the cluster, and checks it against the default budget.
func TestTraffic(t *testing.T) {
	c := testbed.Start(t, realkafka.Config{
		Version: jvm.Newest, Controllers: 1, Brokers: 3, JavaOptions: []string{"-Xmx512m"},
		Properties: map[string]string{"offsets.topic.num.partitions": "50"},
	})
	for i := range trafficTopics {
		_, err := c.Admin().CreateTopic(t.Context(), trafficPartitions, 1, nil, fmt.Sprint("topic-", i))
		require.NoError(t, err)
	}
	await.Until(t, "a group can commit", func() error { return commit(t.Context(), c, 0) })
	sidecars := make(map[string]*observed)
	for _, level := range levels {
		sidecars[level] = observe(t, c, level)
	}
	var table strings.Builder
	for _, groups := range []int{100, 1000, 10_000} {
		stop := keepCommitting(t, c, groups)
		for _, s := range sidecars {
			await.True(t, "a sidecar has all groups", func() bool { return s.awaitReady(t).Groups.Counts.Groups == groups })
		}
		for _, s := range sidecars {
			s.requests.Store(0)
			s.proxy.TakeTraffic()
		}
		time.Sleep(time.Minute) // the measured period
		for _, level := range levels {
			requests, traffic := sidecars[level].requests.Load(), sidecars[level].proxy.TakeTraffic()
			fmt.Fprintf(&table, "| %d | %s | %d | %d | %d | %.2f |\n",
				groups, level, requests, traffic.MostOpen, traffic.Opened, float64(traffic.Bytes)/1e6)
			if level != full {
				assert.LessOrEqual(t, requests, int64(61*50))
				assert.LessOrEqual(t, traffic.MostOpen, 16)
			}
		}
		stop()
	}
	t.Logf("\n| groups | level | requests | open connections | new connections | MB |\n%s", &table)
}

// observe starts a sidecar at the given level, with a proxy in front of every server.
func observe(t *testing.T, c *testbed.Cluster, level string) *observed {
	s := &observed{proxy: proxy.New(t)}
	through := func(servers []string) (first string) {
		for _, server := range slices.Backward(servers) {
			first = s.proxy.Kafka(server, func(q kmsg.Request) {
				s.requests.Add(1)
				assert.Contains(t, readOnly, kmsg.Key(q.Key()), kmsg.NameForKey(q.Key()))
				if m, ok := q.(*kmsg.MetadataRequest); ok && len(m.Topics) > 0 {
					assert.False(t, m.AllowAutoTopicCreation)
				}
			})
		}
		return first
	}
	args := map[string][]string{
		full:         {"--bootstrap-controller", fmt.Sprintf("%d@%s", c.ControllerIDs()[0], through(c.ControllerBootstrap()))},
		offsetsTopic: {"--metadata.source", "poll"},
		polling:      {"--metadata.source", "poll", "--offsets.source", "poll"},
	}
	s.sidecar = startSidecar(t, append(args[level], "--bootstrap-server", through(c.Bootstrap()))...)
	return s
}

// keepCommitting makes each of the given number of memberless groups commit every commitInterval, until stop is called.
func keepCommitting(t *testing.T, c *testbed.Cluster, groups int) (stop func()) {
	const committers = 20
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	for first := range committers {
		running.Go(func() {
			tick := time.NewTicker(commitInterval * committers / time.Duration(groups))
			defer tick.Stop()
			for group := first; ; group = (group + committers) % groups {
				_ = commit(ctx, c, group) // the next round retries
				select {
				case <-ctx.Done():
					return
				case <-tick.C:
				}
			}
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

func commit(ctx context.Context, c *testbed.Cluster, group int) error {
	var offsets kadm.Offsets
	for p := range int32(trafficPartitions) {
		offsets.AddOffset(fmt.Sprint("topic-", group%trafficTopics), p, 0, -1)
	}
	return c.Admin().CommitAllOffsets(ctx, fmt.Sprint("group-", group), offsets)
}
