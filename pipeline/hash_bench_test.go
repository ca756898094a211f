package pipeline

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	grouprecord "github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
)

// BenchmarkRollingRestart restarts three brokers that host 100,000 subscribed topics of one partition each. It reports
// the CPU time and the topic hashes computed. The groups are either visible, so that each metadata batch updates
// their verdicts, or hidden because their partition is still loading.
func BenchmarkRollingRestart(b *testing.B) {
	for _, racks := range []string{"same", "new"} {
		for _, groups := range []string{"visible", "loading"} {
			b.Run(fmt.Sprintf("racks=%s/groups=%s", racks, groups), func(b *testing.B) {
				var hashes int64
				var took time.Duration
				for range b.N {
					c := clusterWithManyTopics(b, groups == "visible")
					before := c.p.Stats().Cache.Misses
					took += c.restartBrokers(racks)
					hashes += c.p.Stats().Cache.Misses - before
				}
				b.ReportMetric(float64(hashes)/float64(b.N), "hashes/op")
				b.ReportMetric(float64(took.Nanoseconds())/float64(b.N), "ns/op")
			})
		}
	}
}

func cpuTime(t testing.TB) time.Duration {
	var usage syscall.Rusage
	require.NoError(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

const (
	manyTopics      = 100_000
	topicsPerGroup  = 100
	recordsPerBatch = 1000
)

func manyTopicsID(n int) kafka.TopicID { return kafka.NewUUID(1, uint64(n)) }

func clusterWithManyTopics(t testing.TB, loaded bool) *cluster {
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode})
	c.start()
	var names, lines []string
	for n := range manyTopics {
		names = append(names, fmt.Sprint("topic-", n))
		lines = append(lines,
			fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, names[n], manyTopicsID(n)),
			fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":0,"replicas":[1,2,3],"isr":[1,2,3],"leader":1}`, manyTopicsID(n)))
	}
	c.applyInBatches(lines)
	for topics := range slices.Chunk(names, topicsPerGroup) {
		group := "group-of-" + topics[0]
		subscription := keyed{
			&grouprecord.ConsumerGroupMemberMetadataKey{GroupID: group, MemberID: "m"},
			&grouprecord.ConsumerGroupMemberMetadataValue{SubscribedTopicNames: topics},
		}
		c.append(0, subscription, epoch(group, 2, c.fresh(topics...)))
	}
	if loaded {
		c.reach(0, c.offsets[0])
	}
	return c
}

func (c *cluster) applyInBatches(lines []string) {
	for batch := range slices.Chunk(lines, recordsPerBatch) {
		c.apply(batch...)
	}
}

// restartBrokers makes each broker leave every ISR, register again and rejoin. It returns the CPU time spent on these batches.
func (c *cluster) restartBrokers(racks string) time.Duration {
	c.metadataTime = 0
	for i, rack := range []string{"rack-1", "rack-9", "rack-3"} {
		if racks == "new" {
			rack += "-new"
		}
		others := []string{"[2,3]", "[1,3]", "[1,2]"}[i]
		c.setISRs(others)
		c.apply(broker(i+1, rack))
		c.setISRs("[1,2,3]")
	}
	require.Positive(c.t, c.metadataTime)
	return c.metadataTime
}

func (c *cluster) setISRs(isr string) {
	lines := make([]string, manyTopics)
	for n := range lines {
		lines[n] = fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"isr":%s,"leader":%c}`, manyTopicsID(n), isr, isr[1])
	}
	c.applyInBatches(lines)
}
