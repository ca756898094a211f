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

	"github.com/kraftside/kraftside/test/replay/score"
)

// commitFaults returns applications that commit too little, too much or not at all.
func commitFaults() []scenario {
	return append([]scenario{
		{
			name: "never-commits", batch: "findings", client: "franz-go",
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
			name: "marks-only", batch: "trial", client: sarama, source: "IBM/sarama#1662",
			asked: "I mark every message, so why do I get all of them again after a restart?",
			truth: score.Truth{
				Fault:  "the application marks messages, but never commits",
				Causes: []string{"neverCommitted"}, Ongoing: true,
				Symptoms: []string{"offsetResetApplied", restart, joined, left},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				start := func() *member {
					return s.library(sarama, "app", offsetReset, "earliest", autoCommit, "false").do("start", topic)
				}
				s.begin()
				m := start()
				time.Sleep(noticeStall - noticeEvent)
				m.do("stop")
				start()
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "new-protocol-lag", batch: "trial", client: "franz-go", source: "twmb/franz-go#1318",
			asked: "why does my KIP-848 group show no offsets, although it processes messages?",
			truth: score.Truth{
				Fault:  "the member never commits",
				Causes: []string{"neverCommitted"}, Ongoing: true,
				Symptoms: []string{joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				s.begin()
				// The bug has been fixed, so auto-commit is disabled instead.
				s.franzGo("app").do("defaults").do("consumer-protocol").do("no-commits").do("start", topic)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "own-offset", batch: "trial", client: kafkaJS, source: "tulios/kafkajs#1232",
			asked: "why do I receive a message again that I have committed?",
			truth: score.Truth{
				Fault:  "the application commits the message's own offset",
				Causes: []string{"commitsOneShort"}, Ongoing: true,
				Symptoms: []string{restart, joined, left, "stuck"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				start := func() *member {
					return s.library(kafkaJS, "app", offsetReset, "earliest", autoCommit, "false").do("commit", "same").do("start", topic)
				}
				s.beginIn(topic, 0)
				s.run.Repeated = new(int64(1))
				m := start()
				for range 5 {
					s.send(topic, 1)
					time.Sleep(4 * time.Second)
				}
				m.do("stop")
				start()
				time.Sleep(noticeStall)
			},
		},
		{
			name: "one-short", batch: "findings", client: "franz-go",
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
			name: "click-tables", batch: "blind-1", client: "librdkafka, as in ClickHouse",
			asked:  "Why are there duplicates after a server restart?",
			source: "ClickHouse/ClickHouse#6414",
			truth: score.Truth{
				Fault:  "the member does not commit under sustained traffic, and restarts",
				Causes: because("application"), Symptoms: withTurnover("stuck", "noConsumers"),
			},
			play: asReport(librdkafka, func(r report) {
				r.commits = true
				t := r.safeTraffic(1)
				m := r.startTeam(1, t.topic)[0]
				r.breakAt(8.5)
				t.change(func() { t.counts = []int{3} })
				m.do("commit", "3600000")
				r.at(12.8)
				m.do("stop")
				r.run.Repeated = new(r.lags(t.topic)[0])
				time.Sleep(10 * time.Second)
				r.join(m, t.topic)
				r.expectBehind(t.topic, 0)
			}),
		},
		{
			name: "http-proxy", batch: "blind-2", client: "franz-go, imitating Kafka-Pixy",
			asked:  "Why are messages consumed twice?",
			source: "mailgun/kafka-pixy#62",
			truth: score.Truth{
				Fault:   "a member revokes its partitions without committing its last messages",
				Clients: []string{"http-proxy-1"}, LeavesNoTrace: true,
				Causes: because("uncommittedWork"), Symptoms: []string{joined},
			},
			play: asReport(franzGo, dropLastCommits),
		},
		{
			name: "trace-collector", batch: "blind-1", client: "sarama, as in the OpenTelemetry Collector",
			asked:  "Why is the lag zero while the backend receives nothing?",
			source: "open-telemetry/opentelemetry-collector-contrib#37136",
			truth: score.Truth{
				Fault:   "the member commits messages whose export fails",
				Ongoing: true, Pages: true, LeavesNoTrace: true, Disguise: score.CommitsAnyway,
			},
			play: asReport(sarama, func(r report) {
				topic := r.safeTraffic(2).topic
				members := r.startTeam(1, topic).do("work", "20")
				r.breakAt(7.5)
				members.do("work", "0") // the export is refused immediately
				r.expectBehind(topic)
			}),
		},
		{
			name: "route-starter", batch: "blind-2", client: "Spring Kafka",
			asked:  "Why do messages fail right after the application starts?",
			source: "spring-projects/spring-kafka#475",
			truth: score.Truth{
				Fault: "a listener fails and skips messages until the application is ready", LeavesNoTrace: true,
				Symptoms: withTurnover(),
			},
			play: asReport(java, func(r report) {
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
		},
	}, matrix(
		fault{
			name: "commits-rejected", batch: "causes-client", clients: mainClients("classic", "consumer", "consumer"),
			truth: halts("the application's commits exceed offset.metadata.max.bytes", because("application"), "stuck"),
			play: func(c *cell) {
				c.commits = true
				members := c.persist(c.startTeam(1, c.newTraffic(spread).topic))
				c.injectFault()
				members.do("metadata", "5000")
			},
		},
	)...)
}

// dropLastCommits adds a second member while the first has processed messages that it never commits.
func dropLastCommits(r report) {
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
