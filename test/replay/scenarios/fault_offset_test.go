//go:build unix

package scenarios

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/replay/score"
)

// offsetFaults returns committed offsets that are reset, removed, skipped or rewound.
func offsetFaults() []scenario {
	return append([]scenario{
		{
			name: "reset-backward", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:    "the offsets are reset to the log start",
				Causes:   []string{"offsetsRewound"},
				Symptoms: []string{restart, joined, left, "noConsumers", "cause/offsetReset"},
			},
			play: func(s *reproduction) {
				m := s.consumeAndStop(steady)
				s.beginIn(steady, 0, 1)
				s.run.Repeated = new(s.committed())
				s.resetOffsets(s.Admin().ListStartOffsets(s.t.Context(), steady))
				m.do("start", steady)
			},
		},
		{
			name: "reset-forward", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:  "the offsets are reset to the log end",
				Causes: []string{"offsetsSkipped"}, Pages: true,
				Symptoms: []string{restart, joined, left, "noConsumers", "cause/offsetReset"},
			},
			play: func(s *reproduction) {
				topic := s.topicWithMessages(3, nil)
				m := s.consumeAndStop(topic)
				s.send(topic, 10, 10)
				s.beginIn(topic, 0, 1)
				s.run.Lost = new(int64(20))
				s.resetOffsets(s.Admin().ListEndOffsets(s.t.Context(), topic))
				time.Sleep(time.Second) // a process takes time to start; a member that joins instantly looks like a late commit
				m.do("start", topic)
			},
		},
		// A replication tool copies another cluster's offsets without translating them.
		{
			name: "mirrored", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:    "untranslated offsets of another cluster are committed",
				Causes:   []string{"aheadOfLog"},
				Symptoms: []string{"commitsWithoutMembers", empty},
			},
			play: func(s *reproduction) {
				offsets := kadm.OffsetsList{{Topic: idle, At: 1_000_000, LeaderEpoch: -1}}.Offsets()
				s.beginIn(idle, 0)
				s.every(20*time.Second, func(ctx context.Context) {
					if err := s.Admin().CommitAllOffsets(ctx, s.group, offsets); err != nil && ctx.Err() == nil {
						s.t.Log("commit:", err)
					}
				})
			},
		},
		{
			name: "deleted-offsets", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:    "the offsets are deleted while the group is stopped",
				Causes:   []string{"offsetsRemoved"},
				Symptoms: []string{"offsetResetApplied", restart, joined, left},
			},
			play: func(s *reproduction) {
				m := s.consumeAndStop(idle)
				s.beginIn(idle, 0, 1)
				s.run.Repeated = new(s.committed())
				await.Until(s.t, "the offsets are deleted", func() error {
					deleted, err := s.Admin().DeleteOffsets(s.t.Context(), s.group, kadm.TopicsSet{idle: {0: {}, 1: {}}})
					return errors.Join(err, deleted.Error())
				})
				m.do("start", idle)
			},
		},
		{
			name: "late-commit", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:    "a member stops before its first commit, and its successor starts at the end",
				Causes:   []string{"offsetResetApplied"},
				Symptoms: []string{"neverCommitted", restart, joined, left},
			},
			play: func(s *reproduction) {
				latest := kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())
				first := s.consume(kgo.ConsumeTopics(steady), latest, kgo.DisableAutoCommit())
				s.settle(1)
				time.Sleep(25 * time.Second) // it processes messages, and stops before its first commit
				s.begin()
				first.Close()
				s.consume(kgo.ConsumeTopics(steady), latest)
			},
		},
		{
			name: "restart-gap", batch: "trial", client: kafkaGo, source: "segmentio/kafka-go#904",
			asked: "why are messages that were produced during a restart never delivered?",
			truth: score.Truth{
				Fault:  "a member restarts at the end of a partition that has no committed offset",
				Causes: []string{"offsetResetApplied"}, Pages: true,
				Symptoms: []string{"neverCommitted", "noConsumers", restart, joined, left},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 3)
				start := func() *member { return s.library(kafkaGo, "app", offsetReset, "latest").do("start", topic) }
				m := start()
				time.Sleep(25 * time.Second)
				s.send(topic, 1, 1)
				s.awaitCommits(2)
				s.beginIn(topic, 2)
				s.run.Lost = new(int64(5))
				m.do("stop")
				s.send(topic, 5, 5, 5)
				time.Sleep(15 * time.Second)
				start()
				time.Sleep(20 * time.Second)
				s.send(topic, 1, 1, 1)
				time.Sleep(noticeEvent)
			},
		},
		// The skipped messages are older than the group, so they deserve no page.
		{
			name: "older-messages", batch: "trial", client: "librdkafka", source: "confluentinc/librdkafka#1233",
			asked: "why does my consumer receive new messages, but not the 100 that were already in the topic?",
			truth: score.Truth{
				Fault:    "a new group starts at the end of a topic that holds messages",
				Causes:   []string{"offsetResetApplied"},
				Symptoms: []string{joined, "neverCommitted"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.send(topic, 100)
				time.Sleep(noticeEvent)
				s.beginIn(topic, 0)
				s.run.Lost = new(int64(100))
				s.defaultLibrdkafka("1", "classic", offsetReset, "latest").do("start", topic)
				time.Sleep(noticeEvent)
				s.send(topic, 1)
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "fleet-events", batch: "blind-2", client: "sarama",
			asked:  "Why did the service process old messages again after a restart?",
			source: "medium.com/sixt-labs-techblog/a-tale-of-missing-offsets-cb66c2bd5bf9",
			truth: score.Truth{
				Fault:  "the offsets of a quiet topic expire, and the restarted member begins at the oldest offset",
				Causes: []string{"offsetsRemoved"}, Symptoms: withTurnover("offsetsExpiring", "offsetResetApplied"),
			},
			play: asReport(sarama, func(r report) {
				t := r.safeTraffic(2)
				old := r.startTeam(1, t.topic, "auto.offset.reset", "earliest")
				r.at(7)
				t.change(func() { t.counts = nil })
				r.breakAt(11.2)
				r.run.Repeated = new(r.committed())
				old.do("stop") // since Kafka 2.1, the offsets of subscribed topics do not expire
				await.True(r.t, "the group has expired", func() bool {
					time.Sleep(time.Second)
					return errors.Is(r.describeOn(expiringBroker), kerr.GroupIDNotFound)
				})
				r.join(r.newMember("auto.offset.reset", "earliest").do("work", "300"), t.topic)
				r.awaitCommits(2)
				assert.Less(r.t, r.committed(), *r.run.Repeated)
				r.expectBehind(t.topic)
			}),
		},
		{
			name: "document-indexer", batch: "blind-1", client: "Java consumer",
			asked:  "Why are messages missing after a restart?",
			source: "BigDataDevs/kafka-elasticsearch-consumer#78",
			truth: score.Truth{
				Fault:         "after a restart, the member commits its first poll without processing it",
				LeavesNoTrace: true,
				Symptoms:      withTurnover(),
			},
			play: asReport(java, func(r report) {
				r.commits = true
				topic := r.safeTraffic(1).topic
				m := r.startTeam(1, topic, "max.poll.records", "500")[0].do("work", "50")
				r.breakAt(12.6)
				m.do("stop")
				time.Sleep(20 * time.Second)
				before := r.committed()
				r.join(m.do("work", "0"), topic)
				await.True(r.t, "the first poll is committed", func() bool {
					time.Sleep(pollInterval)
					return r.committed() > before
				})
				m.do("work", "50")
				r.expectBehind(topic)
			}),
		},
		{
			name: "archive-loader", batch: "blind-1", client: "franz-go, imitating a reset to the latest offset",
			asked:  "Why did the lag drop to zero after the topic moved to another broker?",
			source: "Aiven-Open/tiered-storage-for-apache-kafka#663",
			truth: score.Truth{
				Fault: "the consumer skips its backlog after a reassignment", Pages: true,
				Causes: []string{"offsetsJumped"},
			},
			play: asReport(franzGo, func(r report) {
				topic := r.newTraffic([]int32{rolledBroker}).topic
				r.send(topic, 3000)
				var target, skipped atomic.Int64
				r.imitate(topic, func(_ context.Context, client *kgo.Client, m *kgo.Record) {
					time.Sleep(500 * time.Millisecond)
					if end := target.Swap(0); end > 0 {
						skipped.Store(end - m.Offset - 1)
						client.SetOffsets(map[string]map[int32]kgo.EpochOffset{topic: {0: {Epoch: -1, Offset: end}}})
					}
				})
				r.breakAt(6.3)
				r.moveToWitness(topic, 0)
				target.Store(r.nextOffset(topic, 0) - 1)
				r.expectBehind(topic)
				r.run.Lost = new(skipped.Load())
				assert.Positive(r.t, skipped.Load())
			}),
		},
		{
			name: "dataflow-step", batch: "blind-2", client: "librdkafka, imitating Argo Dataflow",
			asked:  "Why are messages missing after a pod restart?",
			source: "argoproj-labs/old-argo-dataflow#399",
			truth: score.Truth{
				Fault:  "a new group's member restarts before it has committed every partition, and resets to the latest offset",
				Causes: []string{"offsetResetApplied"}, Symptoms: withTurnover("rebalanceWaiting", sessionTimeout),
			},
			play: asReport(librdkafka, func(r report) {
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
		},
		{
			name: "view-builder", batch: "blind-2", client: "franz-go, imitating Alpakka Kafka",
			asked:  "Why were messages skipped although they are in the log?",
			source: "akka/alpakka-kafka#336",
			truth: score.Truth{
				Fault: "a member discards a buffered poll in a rebalance", Clients: []string{"view-builder-1"}, Pages: true,
				Causes: []string{"offsetsJumped"}, Symptoms: []string{"behind", joined},
			},
			play: asReport(franzGo, discardBufferedPoll),
		},
	}, matrix(
		fault{
			name: "reset-back", batch: "causes-held-out", clients: mainClients("classic", "consumer", "consumer"),
			truth: score.Truth{
				Fault:  "an operator resets the offsets to the start during a deployment",
				Causes: because("offsetReset"), Symptoms: withChurn("offsetsRewound", "noConsumers"),
			},
			play: func(c *cell) {
				c.whileStopped(func(topic string) { c.resetOffsets(c.Admin().ListStartOffsets(c.t.Context(), topic)) })
			},
		},
	)...)
}

// discardBufferedPoll adds a second member to a group with a backlog. The first member then skips one poll's messages.
func discardBufferedPoll(r report) {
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
	r.at(reportAsked)
	r.run.Lost = new(skipped.Load())
	lags := r.lags(topic)
	assert.InDelta(r.t, maxPollRecords, lags[1]-lags[0], 100)
}
