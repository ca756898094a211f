//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/score"
)

// secondRoundPrograms returns the reports of the blind-2 batch whose cause is in a framework or an off-the-shelf program.
func secondRoundPrograms() []scenario {
	return []scenario{{
		name: "connect-tables", client: "Kafka Connect, without the Iceberg sink's commit protocol",
		asked:  "Why does every table commit wait for its timeout?",
		source: "apache/iceberg#17811",
		truth: score.Truth{
			Fault:   "a task receives no records, and therefore delays the connector's commits",
			Clients: []string{"connector-consumer-tables-1"}, Interval: time.Minute, LeavesNoTrace: true,
		},
		play: inFirstRound(java, func(r firstRound) {
			topic := r.writeTo(r.input("in", 2), 1).topic
			r.begin()
			(&sink{reproduction: r.reproduction, name: "tables", topic: topic}).configure()
			r.expectBehind(topic)
			r.expectMembers(2)
		}),
	}, {
		name: "http-proxy", client: "franz-go, imitating Kafka-Pixy",
		asked:  "Why are messages consumed twice?",
		source: "mailgun/kafka-pixy#62",
		truth: score.Truth{
			Fault:   "a member revokes its partitions without committing its last messages",
			Clients: []string{"http-proxy-1"}, LeavesNoTrace: true,
		},
		play: inFirstRound(franzGo, dropLastCommits),
	}, {
		name: "view-builder", client: "franz-go, imitating Alpakka Kafka",
		asked:  "Why were messages skipped although they are in the log?",
		source: "akka/alpakka-kafka#336",
		truth: score.Truth{
			Fault: "a member discards a buffered poll in a rebalance", Clients: []string{"view-builder-1"}, Pages: true,
		},
		play: inFirstRound(franzGo, discardBufferedPoll),
	}, {
		name: "poi-pipeline", client: "Quix Streams, with an explicit pause instead of the fixed bug",
		asked:  "Why is one partition no longer consumed after broker timeouts?",
		source: "quixio/quix-streams#1124",
		truth:  score.Truth{Fault: "the member times out, rejoins, and leaves one partition paused", Ongoing: true, Pages: true},
		play: inFirstRound(librdkafka, func(r firstRound) {
			m := r.startQuix(3)
			r.breakAt(6.5)
			r.affects(1)
			m.do("pause", "0", "1", "2")
			time.Sleep(8 * time.Second) // the application would exit if it had uncommitted messages when its session expires
			m.pause(55 * time.Second)
			r.settle(1)
			m.do("pause", "1").do("resume", "0", "2")
			r.expectBehind(r.group, 1)
			r.expectMembers(1)
		}),
	}, {
		name: "otlp-receiver", client: "sarama, as in the OpenTelemetry Collector",
		asked:  "Why does the consumer keep restarting and fall behind?",
		source: "open-telemetry/opentelemetry-collector-contrib#39909",
		truth: score.Truth{
			Fault:   "every second message is discarded with an error that ends the group session",
			Clients: []string{"otlp-receiver-1"}, Ongoing: true, Pages: true,
		},
		play: inFirstRound(sarama, func(r firstRound) {
			t := r.safeTraffic(1)
			t.change(func() { t.counts = []int{18} })
			m := r.startTeam(1, t.topic)[0]
			r.breakAt(7.4)
			first := r.nextOffset(t.topic, 0)
			for offset := first; offset < first+3000; offset += 2 {
				m.do("at", "0", fmt.Sprint(offset), "discard")
			}
			r.expectBehind(t.topic, 0)
			assert.Greater(r.t, r.committed(), first+50)
		}),
	}, {
		name: "route-starter", client: "Spring Kafka",
		asked:  "Why do messages fail right after the application starts?",
		source: "spring-projects/spring-kafka#475",
		truth:  score.Truth{Fault: "a listener fails and skips messages until the application is ready", LeavesNoTrace: true},
		play: inFirstRound(java, func(r firstRound) {
			r.at(2.1)
			m := r.spring().do("start", "one-group")
			r.breakAt(12.7)
			m.do("stop").do("unready", "25000").do("start", "one-group")
			r.expectBehind(orders)
			response, err := m.Ask("failures")
			r.must(err)
			failures, err := strconv.Atoi(response)
			r.must(err)
			assert.Greater(r.t, failures, 10, "Spring skips a message after 10 attempts")
		}),
	}}
}

// dropLastCommits adds a second member while the first has processed messages that it never commits.
func dropLastCommits(r firstRound) {
	topic := r.safeTraffic(4).topic
	var dropping atomic.Bool
	var seen sync.Map
	var repeated atomic.Int64
	handle := func(ctx context.Context, client *kgo.Client, m *kgo.Record) {
		if _, again := seen.LoadOrStore(fmt.Sprint(m.Partition, m.Offset), true); again {
			repeated.Add(1)
		}
		if !dropping.Load() {
			_ = client.CommitRecords(ctx, m) // a failure only adds duplicates, which are counted
		}
	}
	r.imitate(topic, handle, kgo.DisableAutoCommit(),
		kgo.OnPartitionsRevoked(func(context.Context, *kgo.Client, map[string][]int32) { dropping.Store(false) }))
	r.breakAt(12.5)
	dropping.Store(true)
	time.Sleep(3500 * time.Millisecond) // until each partition has received a message
	r.imitate(topic, handle, kgo.DisableAutoCommit())
	r.expectBehind(topic)
	r.run.Repeated = new(repeated.Load())
	assert.Positive(r.t, repeated.Load())
}

// discardBufferedPoll adds a second member to a group with a backlog. The first member then skips one poll's messages.
func discardBufferedPoll(r firstRound) {
	const maxPollRecords, work = 500, 400 * time.Millisecond
	topic, producer := r.safeTraffic(2).topic, r.newClient()
	for range 250 { // with small batches and fetches, both partitions advance evenly
		r.must(produce(r.t.Context(), producer, topic, 10, 10))
	}
	var rebalanced atomic.Bool
	var skipped atomic.Int64
	handle := func(_ context.Context, _ *kgo.Client, m *kgo.Record) {
		if m.Partition == 0 && rebalanced.Load() && skipped.Load() < maxPollRecords {
			skipped.Add(1)
			return
		}
		time.Sleep(work)
	}
	r.imitate(topic, handle, kgo.FetchMaxPartitionBytes(256),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, assigned map[string][]int32) {
			rebalanced.Store(len(assigned[topic]) == 1)
		}))
	r.breakAt(7.2)
	r.affects(0)
	r.imitate(topic, handle, kgo.FetchMaxPartitionBytes(256))
	r.at(firstRoundAsked)
	r.run.Lost = new(skipped.Load())
	lags := r.lags(topic)
	assert.InDelta(r.t, maxPollRecords, lags[1]-lags[0], 100)
}
