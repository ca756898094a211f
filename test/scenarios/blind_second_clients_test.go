//go:build unix

package scenarios

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/score"
)

// secondRoundClients returns the reports of the blind-2 batch whose cause is in a client library or its settings.
func secondRoundClients() []scenario {
	return []scenario{{
		name: "series-writer", client: "franz-go, imitating librdkafka 0.11",
		asked:  "The fetch queue is empty. Why do some partitions lag?",
		source: "confluentinc/librdkafka#1623",
		truth:  score.Truth{Fault: "the client backs off after each fetch from two partitions", Ongoing: true, LeavesNoTrace: true},
		play: inFirstRound(franzGo, func(r firstRound) {
			t := r.newTraffic([]int32{witness, witness, witness, witness}, "compression.type", "snappy")
			t.change(func() { t.counts = []int{3, 3, 3, 3} })
			var backsOff atomic.Bool
			r.imitate(t.topic, func(_ context.Context, client *kgo.Client, m *kgo.Record) {
				if backsOff.Load() && m.Partition < 2 {
					partition := map[string][]int32{m.Topic: {m.Partition}}
					client.PauseFetchPartitions(partition)
					time.AfterFunc(1500*time.Millisecond, func() { client.ResumeFetchPartitions(partition) })
				}
			}, kgo.FetchMaxWait(500*time.Millisecond))
			r.breakAt(6.8)
			r.affects(0, 1)
			backsOff.Store(true)
			r.expectBehind(t.topic, 0, 1)
		}),
	}, {
		name: "tick-store", client: "librdkafka, with an explicit pause instead of the fixed bug",
		asked:  "Why does a consumer receive nothing after a rebalance?",
		source: "confluentinc/librdkafka#2933",
		truth: score.Truth{
			Fault:   "a member does not restart its fetchers after a rebalance",
			Clients: []string{"tick-store-1"}, Ongoing: true, Pages: true,
		},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.commits = true
			topic := r.safeTraffic(4).topic
			first, second := r.startTeam(1, topic)[0], r.newMember()
			r.breakAt(7)
			r.affects(0, 1)
			r.join(second, topic)
			first.do("pause", topic)
			r.settle(2)
			first.do("pause", topic) // in case the new assignment resumed the partitions
			r.expectBehind(topic, 0, 1)
			r.expectMembers(2)
		}),
	}, {
		name: "graph-generator", client: "Java consumer, as in FASTEN",
		asked:  "Why are the consumers idle for up to an hour?",
		source: "fasten-project/fasten#183",
		truth: score.Truth{
			Fault:   "a member restarts, and the rebalance waits for another member's long job",
			Clients: []string{"graph-generator-1"}, Ongoing: true, Pages: true,
		},
		play: inFirstRound(java, func(r firstRound) {
			r.commits = true
			topic, settings := r.safeTraffic(3).topic, []string{"max.poll.interval.ms", "3600000", "max.poll.records", "1"}
			members := r.startTeam(3, topic, settings...).do("work", "1500")
			r.breakAt(6.9)
			members[0].do("busy", "3000000")
			time.Sleep(20 * time.Second)
			members[2].kill()
			r.startTeam(1, topic, append(settings, "client.id", r.clientID(3))...)
			r.expectBehind(topic, 0, 1, 2)
			r.awaitRebalancing()
		}),
	}, {
		name: "dataflow-step", client: "librdkafka, imitating Argo Dataflow",
		asked:  "Why are messages missing after a pod restart?",
		source: "argoproj-labs/old-argo-dataflow#399",
		truth:  score.Truth{Fault: "a new group's member restarts before it has committed every partition, and resets to the latest offset"},
		play: inFirstRound(librdkafka, func(r firstRound) {
			r.commits = true
			topic := r.safeTraffic(3).topic
			first, second := r.newMember("auto.offset.reset", "latest").do("work", "5000"), r.newMember("auto.offset.reset", "latest")
			processed := second.countMessages(0)
			r.at(11.8)
			r.join(first, topic)
			r.awaitCommits(1)
			r.begin()
			first.kill()
			next := r.committed() // the partitions have equal offsets, and one message has been processed
			r.join(second, topic)
			r.awaitCommits(3)
			r.expectBehind(topic)
			skipped := r.committed() - (3*(next-1) + 1) - processed()
			r.t.Logf("about %d messages were skipped", skipped)
			assert.Greater(r.t, skipped, int64(15))
		}),
	}}
}
