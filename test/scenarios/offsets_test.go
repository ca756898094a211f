//go:build unix

package scenarios

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/score"
)

// offsetWorkloads returns groups whose commits are blocked, missing, slow or irregular.
func offsetWorkloads() []scenario {
	return []scenario{
		{
			name: "never-commits", client: "franz-go",
			truth: score.Truth{
				Fault:  "the member never commits",
				Causes: []string{"neverCommitted"}, Ongoing: true,
				Symptoms: []string{joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				s.begin()
				s.consume(kgo.ConsumeTopics(steady), kgo.DisableAutoCommit())
			},
		},
		{
			name: "late-commit", client: "franz-go",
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
			name: "backfill", client: "franz-go",
			truth: score.Truth{
				Fault:    "the group works through a large backlog",
				Causes:   []string{"behind"},
				Symptoms: []string{joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				topic := s.createTopic(s.group, 1, 3, nil)
				s.must(produce(s.t.Context(), s.newClient(), topic, 2000))
				s.begin()
				s.franzGo(s.group).do("defaults").do("journal", os.DevNull, "1000").do("start", topic)
			},
		},
		{
			name: "short-retention", client: "franz-go",
			truth: score.Truth{
				Fault:  "the group falls behind on a topic with two hours of retention",
				Causes: []string{"retentionRisk", "fallingBehind"}, Ongoing: true,
				Symptoms: []string{"behind", joined},
			},
			play: func(s *reproduction) {
				topic := s.createTopic(s.group, 1, 3, map[string]*string{"retention.ms": new("7200000")})
				s.produceEvery(2*time.Second, topic, 4)
				s.begin()
				s.franzGo(s.group).do("defaults").do("journal", os.DevNull, "2000").do("start", topic)
			},
		},
		{
			name: "abandoned", client: "librdkafka",
			truth: score.Truth{
				Fault:    "the last member leaves, and the offsets are about to expire",
				Causes:   []string{"offsetsExpiring"},
				Symptoms: []string{left, empty},
			},
			play: func(s *reproduction) {
				m := s.consumeUntilCommitted(idle)
				s.begin()
				m.do("stop")
			},
		},
		{
			name: "deleted-offsets", client: "librdkafka",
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
		// A replication tool copies another cluster's offsets without translating them.
		{
			name: "mirrored", client: "franz-go",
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
			name: "hung-handler", client: "Java consumer",
			truth: score.Truth{
				Fault:  "the handler hangs",
				Causes: []string{"stuck"}, Clients: []string{"hung-handler"}, Ongoing: true, Pages: true,
				PageWithin: score.UnknownHabitDeadline, // it hangs within a minute of its first commit
			},
			play: func(s *reproduction) {
				forever := fmt.Sprint(hangingTimeout.Milliseconds())
				m := s.defaultJava("consumer", "max.poll.interval.ms", forever).do("start", steady)
				s.awaitCommits(2)
				s.begin()
				m.do("busy", forever)
			},
		},
		{
			name: "poison-pill", client: "franz-go",
			truth: score.Truth{
				Fault:  "every member crashes on the same message",
				Causes: []string{"crashLoop", "stuck"}, Ongoing: true, Pages: true,
				Symptoms: []string{"rebalanceStorm", "rebalanceWaiting", "noConsumers", timedOut, left, sessionTimeout, joined, restart, preparing, empty},
			},
			play: crashRepeatedly,
		},
		{
			name: "open-transaction", client: "librdkafka",
			truth: score.Truth{
				Fault:  "a producer leaves a transaction open",
				Causes: []string{"openTransaction"}, Ongoing: true, Pages: true,
				Symptoms: []string{"stuck"},
			},
			play: func(s *reproduction) {
				topic := s.createTopic(s.group, 1, 3, nil)
				s.produceEvery(2*time.Second, topic, 1)
				s.defaultLibrdkafka("a", "classic").do("start", topic)
				s.awaitCommits(1)
				producer := s.newClient(kgo.TransactionalID("checkout-writer"), kgo.TransactionTimeout(hangingTimeout))
				s.beginIn(topic, 0)
				s.must(producer.BeginTransaction())
				s.must(produce(s.t.Context(), producer, topic, 1))
			},
		},
		{
			name: "one-short", client: "franz-go",
			truth: score.Truth{
				Fault:  "the application commits the message's own offset",
				Causes: []string{"commitsOneShort"}, Ongoing: true,
				Symptoms: []string{joined},
			},
			play: func(s *reproduction) {
				s.begin()
				client := s.newClient(kgo.ConsumerGroup(s.group), kgo.ConsumeTopics(idle), kgo.DisableAutoCommit())
				s.every(time.Second, func(ctx context.Context) {
					for _, r := range client.PollFetches(ctx).Records() {
						r.Offset-- // CommitRecords adds 1
						assert.NoError(s.t, client.CommitRecords(ctx, r))
					}
				})
			},
		},
		{
			name: "stopped", client: "librdkafka",
			truth: score.Truth{
				Fault:  "the only member is stopped",
				Causes: []string{"noConsumers", left}, Ongoing: true, Pages: true,
				Symptoms: []string{empty, "offsetsExpiring"},
			},
			play: func(s *reproduction) {
				m := s.consumeUntilCommitted(steady)
				s.begin()
				m.do("stop")
			},
		},
		{
			name: "lagging-java", client: "Java consumer",
			truth: score.Truth{
				Fault:  "producers write 2 messages per second, and the member processes 0.5",
				Causes: []string{"fallingBehind"}, Ongoing: true,
				Symptoms: []string{"behind", joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				s.begin()
				s.defaultJava("classic", "max.poll.records", "5").do("journal", os.DevNull, "2000").do("start", steady)
			},
		},
		{
			name: "lagging-librdkafka", client: "librdkafka",
			truth: score.Truth{
				Fault:  "producers write 2 messages per second, and the member processes 0.5",
				Causes: []string{"fallingBehind"}, Ongoing: true,
				// In the recording, the member also loses its session while it starts, and commits old offsets afterward.
				Symptoms: []string{
					"behind", joined, "offsetResetApplied", left, restart, sessionTimeout, "offsetsRewound", "neverCommitted",
				},
			},
			play: func(s *reproduction) {
				s.begin()
				s.defaultLibrdkafka("a", "classic").do("journal", os.DevNull, "2000").do("start", steady)
			},
		},
		{
			name: "lagging-franz-go", client: "franz-go",
			truth: score.Truth{
				Fault:  "producers write 2 messages per second, and the member processes 0.5",
				Causes: []string{"fallingBehind"}, Ongoing: true,
				Symptoms: []string{"behind", joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				s.begin()
				s.franzGo(s.group).do("defaults").do("journal", os.DevNull, "2000").do("start", steady)
			},
		},
		{
			name: "hot-partition", client: "librdkafka",
			truth: score.Truth{
				Fault:  "one partition receives more messages than its owner can process",
				Causes: []string{"hotPartition"}, Ongoing: true,
				Symptoms: []string{"fallingBehind", "behind", joined},
			},
			play: func(s *reproduction) {
				topic := s.createTopic(s.group, 2, 3, nil)
				for _, client := range []string{"a", "b"} {
					s.defaultLibrdkafka(client, "classic").do("journal", os.DevNull, "1000").do("start", topic)
				}
				s.settle(2)
				s.beginIn(topic, 0)
				s.produceEvery(3*time.Second, topic, 12, 1)
			},
		},
		{
			name: "reset-backward", client: "librdkafka",
			truth: score.Truth{
				Fault:    "the offsets are reset to the log start",
				Causes:   []string{"offsetsRewound"},
				Symptoms: []string{restart, joined, left, "noConsumers"},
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
			name: "reset-forward", client: "librdkafka",
			truth: score.Truth{
				Fault:  "the offsets are reset to the log end",
				Causes: []string{"offsetsSkipped"}, Pages: true,
				Symptoms: []string{restart, joined, left, "noConsumers"},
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
		{
			name: "two-writers", client: "franz-go",
			truth: score.Truth{
				Fault:  "a fast and a slow job commit to the same partitions",
				Causes: []string{"offsetsOscillate"}, Ongoing: true,
				Symptoms: []string{"offsetsRewound", "offsetsSkipped", "commitsWithoutMembers", empty, "fallingBehind", "behind"},
			},
			play: func(s *reproduction) {
				s.begin()
				s.assignJob(5*time.Second, 100)
				s.assignJob(7*time.Second, 4)
			},
		},
		{
			name: "deleted-records", client: "librdkafka",
			truth: score.Truth{
				Fault:  "the backlog of a stopped group is deleted",
				Causes: []string{"messagesLost"}, Pages: true,
				Symptoms: []string{"noConsumers", "offsetsExpiring", left, empty},
			},
			play: deleteBacklog,
		},
		{
			name: "one-replica", client: "franz-go", askDuringRestart: true,
			truth: score.Truth{
				Fault:  "the only replica of the topic is restarted",
				Causes: []string{"partitionsOffline"}, Ongoing: true, Pages: true,
				Symptoms: []string{"underMinIsr"},
			},
			play: func(s *reproduction) {
				topic := s.place(s.group, []int32{witness, witness}, "min.insync.replicas", "1")
				s.send(topic, 3, 3)
				s.franzGo(s.group).do("defaults").do("start", topic)
			},
		},
		{
			name: "min-isr-3", client: "franz-go", askDuringRestart: true,
			truth: score.Truth{
				Fault:  "a broker is restarted, and min.insync.replicas equals the replication factor",
				Causes: []string{"underMinIsr"}, Ongoing: true, Pages: true,
			},
			play: func(s *reproduction) {
				s.franzGo(s.group).do("defaults").do("start", s.topicWithMessages(3, map[string]*string{"min.insync.replicas": new("3")}))
			},
		},
	}
}

// crashRepeatedly commits once, and then keeps starting a member that crashes before it has processed a message.
func crashRepeatedly(s *reproduction) {
	s.consumeAndStop(steady)
	s.begin()
	s.every(20*time.Second, func(ctx context.Context) {
		m := s.franzGo(s.group).do("journal", os.DevNull, "3600000").do("start", steady)
		select {
		case <-time.After(8 * time.Second):
		case <-ctx.Done():
		}
		m.kill()
	})
}

// deleteBacklog deletes the messages that are waiting for a stopped group. It first gives the sidecar time to look at
// them, because deleted offsets could otherwise have been aborted records.
func deleteBacklog(s *reproduction) {
	topic := s.topicWithMessages(3, nil)
	s.consumeAndStop(topic)
	s.must(produce(s.t.Context(), s.newClient(), topic, 10, 10))
	time.Sleep(30 * time.Second)
	s.beginIn(topic, 0, 1)
	s.run.Lost = new(int64(20))
	ends, err := s.Admin().ListEndOffsets(s.t.Context(), topic)
	s.must(errors.Join(err, ends.Error()))
	await.Until(s.t, "the records are deleted", func() error {
		deleted, err := s.Admin().DeleteRecords(s.t.Context(), ends.Offsets())
		return errors.Join(err, deleted.Error())
	})
}

// consumeUntilCommitted starts a member, and waits until it has committed both partitions of a topic.
func (s *reproduction) consumeUntilCommitted(topic string) *member {
	m := s.defaultLibrdkafka("first", "classic").do("start", topic)
	s.awaitCommits(2)
	return m
}

func (s *reproduction) consumeAndStop(topic string) *member {
	return s.consumeUntilCommitted(topic).do("stop")
}

// resetOffsets commits offsets from outside the group, as kafka-consumer-groups.sh --reset-offsets does.
func (s *reproduction) resetOffsets(to kadm.ListedOffsets, err error) {
	s.must(errors.Join(err, to.Error()))
	await.Until(s.t, "the offsets are reset", func() error {
		return s.Admin().CommitAllOffsets(s.t.Context(), s.group, to.Offsets())
	})
}

// assignJob consumes the steady topic without joining the group. At every interval, it commits up to limit more messages.
func (s *reproduction) assignJob(interval time.Duration, limit int) {
	client := s.newClient(kgo.ConsumeTopics(steady))
	offsets := make(kadm.Offsets)
	s.every(interval, func(ctx context.Context) {
		// A batch ends when both partitions have caught up. With a deadline, a leader change would leave one of them an
		// interval behind, and the job would not be healthy.
		began := time.Now()
		var caughtUp [2]bool
		for left := limit; left > 0 && caughtUp != [2]bool{true, true} && ctx.Err() == nil; {
			for _, r := range client.PollRecords(ctx, left).Records() {
				offsets.AddOffset(r.Topic, r.Partition, r.Offset+1, -1)
				caughtUp[r.Partition] = r.Timestamp.After(began)
				left--
			}
		}
		if err := kadm.NewClient(client).CommitAllOffsets(ctx, s.group, offsets); err != nil && ctx.Err() == nil {
			s.t.Log("commit:", err)
		}
	})
}
