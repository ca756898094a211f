package manybrokers

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime/metrics"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record/recordtest"
	"github.com/kraftside/kraftside/kafka"
)

const steadyGroups = 1000

// These limit the cost of one minute. Each is about a third above the count that the test prints, so raise one only for a feature
// that is worth it. Wakeups and allocations include the mock brokers and the producer.
const (
	maxRequests    = 900
	maxWakeups     = 41_000
	maxAllocations = 520_000
)

// TestCostOfSteadyGroups counts what an instance with notifications spends on groups that keep up. Unlike timings, counts are stable
// enough to fail the gate.
func TestCostOfSteadyGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, "offsetsTopic", 0)
		c.startSidecar(step, "--notify.webhook.url-file="+writeWebhookURL(t))
		for range 3 { // a group is steady after two minutes
			c.play(c.nextMinute())
		}
		minute := c.nextMinute()
		c.network.take()
		wakeupsBefore, allocationsBefore := readCounters()
		c.play(minute)
		wakeups, allocations := readCounters()
		wakeups, allocations = wakeups-wakeupsBefore, allocations-allocationsBefore
		_, sent, _ := c.network.take()

		require.EqualValues(t, steadyGroups, c.scrape()[`kraftside_lag_groups{state="keepsUp"}`])
		t.Logf("per minute: %d requests, %d wakeups, %d allocations", sent.requests, wakeups, allocations)
		assert.LessOrEqual(t, sent.requests, maxRequests, "requests")
		assert.LessOrEqual(t, wakeups, maxWakeups, "wakeups")
		assert.LessOrEqual(t, allocations, maxAllocations, "allocations")
	})
}

func writeWebhookURL(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "url")
	require.NoError(t, os.WriteFile(path, []byte("http://127.0.0.1:1/"), 0o600))
	return path
}

// nextMinute returns the records of each second. In every step, each partition gets a message and each group commits.
func (c *cluster) nextMinute() (seconds [60][]*kgo.Record) {
	const perStep = int(step / time.Second)
	for second := range seconds {
		if second%perStep == 0 {
			c.end++
			for i := range groupCount * partitions {
				seconds[second] = append(seconds[second], &kgo.Record{Topic: name(i / partitions), Partition: int32(i % partitions)})
			}
		}
		at := time.Now().Add(time.Duration(second) * time.Second).UnixMilli()
		for i := second % perStep; i < steadyGroups; i += perStep {
			group, topic := fmt.Sprint("steady-", i), name(i%groupCount)
			if i < groupCount {
				group = topic // it exists already
			}
			for p := range partitions {
				key, value := recordtest.Parse(c.t, fmt.Sprintf(`1 %s %s %d {"offset":%d,"commitTimestamp":%d}`, group, topic, p, c.end, at))
				seconds[second] = append(seconds[second], &kgo.Record{
					Topic: kafka.OffsetsTopic, Partition: groups.PartitionFor(group, offsetsPartitions), Key: key, Value: value,
				})
			}
		}
	}
	return seconds
}

func (c *cluster) play(seconds [60][]*kgo.Record) {
	for _, records := range seconds {
		require.NoError(c.t, c.client.ProduceSync(c.t.Context(), records...).FirstErr())
		<-time.After(time.Second)
	}
}

// readCounters returns how often a goroutine of this process has become runnable, and how many objects were allocated.
func readCounters() (wakeups, allocations int) {
	const samplingPeriod = 8 // the runtime measures the latency of every eighth wakeup
	samples := []metrics.Sample{{Name: "/sched/latencies:seconds"}, {Name: "/gc/heap/allocs:objects"}}
	metrics.Read(samples)
	for _, count := range samples[0].Value.Float64Histogram().Counts {
		wakeups += samplingPeriod * int(count)
	}
	return wakeups, int(samples[1].Value.Uint64())
}
