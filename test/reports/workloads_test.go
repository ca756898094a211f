//go:build e2e && unix

package reports

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/web/api"
)

// These topics have two partitions each. The workloads share them, which keeps the traffic low.
const (
	steady        = "steady"        // one message per second and partition
	bursty        = "bursty"        // 30 messages per partition every 45 s
	idle          = "idle"          // three messages per partition, at the start
	transactional = "transactional" // see produceTransactions
)

// hangingTimeout is the timeout of a transaction that stays open for the whole test.
const hangingTimeout = 24 * time.Hour

// troubledWorkloads returns the groups that reproduce the findings in expect.Groups.
func troubledWorkloads() []workload {
	return slices.Concat(membershipWorkloads(), shareWorkloads(), offsetWorkloads())
}

// offsetWorkloads returns groups whose commits are blocked, missing, slow or irregular.
func offsetWorkloads() []workload {
	return []workload{
		{name: "never-commits", start: func(s *reproduction) { s.consume(kgo.ConsumeTopics(steady), kgo.DisableAutoCommit()) }},
		{name: "late-commit", start: func(s *reproduction) {
			latest := kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())
			first := s.consume(kgo.ConsumeTopics(steady), latest, kgo.DisableAutoCommit())
			s.settle(1)
			time.Sleep(25 * time.Second) // it processes messages, and stops before its first commit
			first.Close()
			s.consume(kgo.ConsumeTopics(steady), latest)
		}},
		{name: "backfill", start: func(s *reproduction) {
			topic := s.createTopic(s.group, 1, 3, nil)
			s.must(produce(s.t.Context(), s.newClient(), topic, int(2*duration.Seconds())+1000))
			s.franzGo(s.group).do("defaults").do("journal", os.DevNull, "1000").do("start", topic)
		}},
		{name: "short-retention", start: func(s *reproduction) {
			topic := s.createTopic(s.group, 1, 3, map[string]*string{"retention.ms": new("7200000")})
			s.produceEvery(2*time.Second, topic, 4)
			s.franzGo(s.group).do("defaults").do("journal", os.DevNull, "2000").do("start", topic)
		}},
		{name: "abandoned", start: func(s *reproduction) { s.consumeAndStop(idle) }},
		{name: "deleted-offsets", start: func(s *reproduction) {
			m := s.consumeAndStop(idle)
			await.Until(s.t, "the offsets are deleted", func() error {
				deleted, err := s.Admin().DeleteOffsets(s.t.Context(), s.group, kadm.TopicsSet{idle: {0: {}, 1: {}}})
				return errors.Join(err, deleted.Error())
			})
			m.do("start", idle)
		}},
		// A replication tool copies another cluster's offsets without translating them.
		{name: "mirrored", start: func(s *reproduction) {
			offsets := kadm.OffsetsList{{Topic: idle, At: 1_000_000, LeaderEpoch: -1}}.Offsets()
			s.every(20*time.Second, func(ctx context.Context) {
				if err := s.Admin().CommitAllOffsets(ctx, s.group, offsets); err != nil && ctx.Err() == nil {
					s.t.Log("commit:", err)
				}
			})
		}},
		{name: "hung-handler", start: func(s *reproduction) {
			forever := fmt.Sprint(hangingTimeout.Milliseconds())
			m := s.defaultJava("consumer", "max.poll.interval.ms", forever).do("start", steady)
			s.awaitCommits(2)
			m.do("busy", forever)
		}},
		{name: "poison-pill", start: crashRepeatedly},
		{name: "open-transaction", start: func(s *reproduction) {
			topic := s.createTopic(s.group, 1, 3, nil)
			s.produceEvery(2*time.Second, topic, 1)
			s.defaultLibrdkafka("a", "classic").do("start", topic)
			s.awaitCommits(1)
			producer := s.newClient(kgo.TransactionalID("checkout-writer"), kgo.TransactionTimeout(hangingTimeout))
			s.must(producer.BeginTransaction())
			s.must(produce(s.t.Context(), producer, topic, 1))
		}},
		{name: "one-short", start: func(s *reproduction) {
			client := s.newClient(kgo.ConsumerGroup(s.group), kgo.ConsumeTopics(idle), kgo.DisableAutoCommit())
			s.every(time.Second, func(ctx context.Context) {
				for _, r := range client.PollFetches(ctx).Records() {
					r.Offset-- // CommitRecords adds 1
					assert.NoError(s.t, client.CommitRecords(ctx, r))
				}
			})
		}},
		{name: "stopped", start: func(s *reproduction) { s.consumeAndStop(steady) }},
		{name: "slow-java", start: func(s *reproduction) {
			s.defaultJava("classic", "max.poll.records", "5").do("journal", os.DevNull, "2000").do("start", steady)
		}},
		{name: "slow-librdkafka", start: func(s *reproduction) {
			s.defaultLibrdkafka("a", "classic").do("journal", os.DevNull, "2000").do("start", steady)
		}},
		{name: "slow-franz-go", start: func(s *reproduction) {
			s.franzGo(s.group).do("defaults").do("journal", os.DevNull, "2000").do("start", steady)
		}},
		{name: "hot-partition", start: func(s *reproduction) {
			topic := s.createTopic(s.group, 2, 3, nil)
			for _, client := range []string{"a", "b"} {
				s.defaultLibrdkafka(client, "classic").do("journal", os.DevNull, "1000").do("start", topic)
			}
			s.settle(2)
			s.produceEvery(3*time.Second, topic, 12, 1)
		}},
		{name: "reset-backward", start: func(s *reproduction) {
			m := s.consumeAndStop(steady)
			s.resetOffsets(s.Admin().ListStartOffsets(s.t.Context(), steady))
			m.do("start", steady)
		}},
		{name: "reset-forward", start: func(s *reproduction) {
			topic := s.topicWithMessages(3, nil)
			m := s.consumeAndStop(topic)
			s.must(produce(s.t.Context(), s.newClient(), topic, 10, 10))
			s.resetOffsets(s.Admin().ListEndOffsets(s.t.Context(), topic))
			time.Sleep(time.Second) // a process takes time to start; a member that joins instantly looks like a late commit
			m.do("start", topic)
		}},
		{name: "two-writers", start: func(s *reproduction) {
			s.assignJob(5*time.Second, 100)
			s.assignJob(7*time.Second, 4)
		}},
		{name: "deleted-records", start: deleteBacklog},
		{name: "one-replica", start: func(s *reproduction) {
			s.franzGo(s.group).do("defaults").do("start", s.topicWithMessages(1, nil))
		}},
		{name: "min-isr-3", start: func(s *reproduction) {
			s.franzGo(s.group).do("defaults").do("start", s.topicWithMessages(3, map[string]*string{"min.insync.replicas": new("3")}))
		}},
	}
}

// crashRepeatedly commits once, and then keeps starting a member that crashes before it has processed a message.
func crashRepeatedly(s *reproduction) {
	s.consumeAndStop(steady)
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
	await.True(s.t, "the backlog has been waiting for 15 s", func() bool {
		time.Sleep(time.Second)
		g, err := s.now()
		return err == nil && g.Diagnosis != nil && slices.ContainsFunc(g.Diagnosis.Findings, func(f api.Finding) bool {
			return f.Kind == "noConsumers" && time.Since(time.UnixMilli(int64(*f.Since))) > 15*time.Second
		})
	})
	ends, err := s.Admin().ListEndOffsets(s.t.Context(), topic)
	s.must(errors.Join(err, ends.Error()))
	await.Until(s.t, "the records are deleted", func() error {
		deleted, err := s.Admin().DeleteRecords(s.t.Context(), ends.Offsets())
		return errors.Join(err, deleted.Error())
	})
}

// defaultJava starts a Java consumer with the default timeouts, which begins at the log start offset.
func (s *reproduction) defaultJava(protocol string, settings ...string) *member {
	return s.start("GroupMember", s.group).set("group.protocol", protocol, "auto.offset.reset", "earliest").set(settings...)
}

// defaultLibrdkafka is like defaultJava for librdkafka. client must be unique in the group.
func (s *reproduction) defaultLibrdkafka(client, protocol string, settings ...string) *member {
	m := s.librdkafka(s.group+"-"+client, "group.protocol", protocol, "auto.offset.reset", "earliest",
		"topic.metadata.refresh.interval.ms", "30000")
	if protocol == "classic" {
		m.set("session.timeout.ms", "45000", "heartbeat.interval.ms", "3000")
	}
	return m.set(settings...)
}

// consumeAndStop runs a member until it has committed both partitions of a topic.
func (s *reproduction) consumeAndStop(topic string) *member {
	m := s.defaultLibrdkafka("first", "classic").do("start", topic)
	s.awaitCommits(2)
	return m.do("stop")
}

func (s *reproduction) awaitCommits(partitions int) {
	await.Until(s.t, "the group has committed", func() error {
		time.Sleep(time.Second)
		offsets, err := s.Admin().FetchOffsets(s.t.Context(), s.group)
		committed := slices.DeleteFunc(offsets.Sorted(), func(o kadm.OffsetResponse) bool { return o.At <= 0 })
		if err == nil && len(committed) < partitions {
			err = fmt.Errorf("%d partitions have an offset", len(committed))
		}
		return err
	})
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

// newClient returns a franz-go client that is closed when the test ends.
func (s *reproduction) newClient(opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(s.Bootstrap()...),
		kgo.ProducerBatchCompression(kgo.NoCompression()), // KafkaJS and the Python libraries have no built-in Snappy codec
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))...)
	s.must(err)
	closeClient := sync.OnceFunc(client.Close)
	context.AfterFunc(s.t.Context(), closeClient) // fails buffered records, which other cleanups may be waiting for
	s.t.Cleanup(closeClient)
	return client
}

// consume starts a franz-go member in this process, which polls until it is closed.
func (s *reproduction) consume(opts ...kgo.Opt) *kgo.Client {
	client := s.newClient(append(opts, kgo.ConsumerGroup(s.group))...)
	go func() {
		for ctx := s.t.Context(); ctx.Err() == nil && !client.PollFetches(ctx).IsClientClosed(); {
		}
	}()
	return client
}

// every calls f now and then at every interval, until the test ends.
func (s *reproduction) every(interval time.Duration, f func(context.Context)) {
	s.t.Cleanup(repeat(s.t.Context(), interval, f))
}

func (s *reproduction) createTopic(name string, partitions int32, replicas int16, configs map[string]*string) string {
	_, err := s.Admin().CreateTopic(s.t.Context(), partitions, replicas, configs, name)
	s.must(err)
	return name
}

// topicWithMessages creates a topic for the group, with three messages in each of two partitions.
func (s *reproduction) topicWithMessages(replicas int16, configs map[string]*string) string {
	topic := s.createTopic(s.group, 2, replicas, configs)
	s.must(produce(s.t.Context(), s.newClient(), topic, 3, 3))
	return topic
}

// produce writes counts[p] messages to each partition p of a topic.
func produce(ctx context.Context, client *kgo.Client, topic string, counts ...int) error {
	var records []*kgo.Record
	for p, count := range counts {
		for i := range count {
			records = append(records, &kgo.Record{Topic: topic, Partition: int32(p), Value: fmt.Append(nil, p, i)})
		}
	}
	return client.ProduceSync(ctx, records...).FirstErr()
}

func (s *reproduction) produceEvery(interval time.Duration, topic string, counts ...int) {
	client := s.newClient()
	s.every(interval, func(ctx context.Context) {
		if err := produce(ctx, client, topic, counts...); ctx.Err() == nil {
			assert.NoError(s.t, err)
		}
	})
}

func (s *reproduction) produceSharedTopics() {
	for _, topic := range []string{steady, bursty, idle, transactional} {
		s.createTopic(topic, 2, 3, nil)
	}
	s.must(produce(s.t.Context(), s.newClient(), idle, 3, 3))
	s.produceEvery(time.Second, steady, 1, 1)
	s.produceEvery(45*time.Second, bursty, 30, 30)
	s.produceTransactions()
}

// produceTransactions writes 12 transactions every three minutes, and aborts every third. The log therefore ends in an
// aborted transaction for longer than it takes a stall to become a warning.
func (s *reproduction) produceTransactions() {
	client := s.newClient(kgo.TransactionalID(transactional))
	s.every(3*time.Minute, func(ctx context.Context) {
		for i := 1; i <= 12 && ctx.Err() == nil; i++ {
			err := errors.Join(client.BeginTransaction(), produce(ctx, client, transactional, 2, 2))
			if err = errors.Join(err, client.EndTransaction(ctx, err == nil && i%3 != 0)); err != nil && ctx.Err() == nil {
				s.t.Log("transaction:", err)
			}
			time.Sleep(time.Second)
		}
	})
}
