//go:build unix

package scenarios

import (
	"os"
	"time"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/score"
)

const offsetReset, autoCommit = "auto.offset.reset", "enable.auto.commit"

// noticeStall and noticeEvent are how long a person takes to ask about a lasting problem and about a single event.
const noticeStall, noticeEvent = 130 * time.Second, 30 * time.Second

// firstTrial returns the 15 reports of the first blind trial.
func firstTrial() []scenario {
	return []scenario{
		{
			name: "leaderless", client: sarama, source: "IBM/sarama#3100",
			asked: "why did my group stop consuming when a broker failed?",
			truth: score.Truth{
				Fault:  "the broker with the only replica of a partition is killed",
				Causes: []string{"partitionsOffline"}, Ongoing: true, Pages: true,
				Symptoms: []string{"underMinIsr", "rebalance/classicRebalance"},
			},
			play: func(s *reproduction) {
				topic := s.place(s.group+"-in", []int32{witness, witness, witness, expendable})
				s.send(topic, 3, 3, 3, 3)
				s.produceEvery(time.Second, topic, 1, 1, 1)
				s.library(sarama, "app", offsetReset, "earliest").do("start", topic)
				s.awaitCommits(4)
				time.Sleep(20 * time.Second)
				s.beginIn(topic, 3)
				s.mu.Lock()
				err := s.KillBroker(expendable)
				s.mu.Unlock()
				s.must(err)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "marks-only", client: sarama, source: "IBM/sarama#1662",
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
			name: "restart-gap", client: kafkaGo, source: "segmentio/kafka-go#904",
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
		{
			name: "one-topic-absent", client: kafkaGo, source: "segmentio/kafka-go#1211",
			asked: "why does the reader of a new group fetch nothing, although its topic has messages?",
			truth: score.Truth{
				Fault:  "one of two subscribed topics does not exist",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{"partitionsUnassigned", "neverCommitted", joined},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				s.begin()
				s.library(kafkaGo, "app").do("start", topic, s.group+"-later")
				time.Sleep(noticeStall)
			},
		},
		{
			name: "own-offset", client: kafkaJS, source: "tulios/kafkajs#1232",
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
			name: "long-handler", client: kafkaJS, source: "tulios/kafkajs#375",
			asked: "why does the group keep rebalancing?",
			truth: score.Truth{
				Fault:  "one message blocks the event loop for longer than the session timeout",
				Causes: []string{sessionTimeout, "memberTimeouts"}, Ongoing: true, Pages: true,
				Symptoms: []string{"crashLoop", "stuck", timedOut, left, joined, restart, preparing, empty, "rebalanceWaiting", "rebalanceStorm", "noConsumers", "fallingBehind", "behind", "offsetsRewound"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 4)
				for _, client := range []string{"app-1", "app-2"} {
					s.library(kafkaJS, client, offsetReset, "earliest").do("at", "0", "25", "40000").do("start", topic)
				}
				s.settle(2) // otherwise the slow message may be in the first batch, and offset 25 is never committed
				s.produceEvery(time.Second, topic, 1, 1, 1, 1)
				s.awaitEnd(topic, 0, 25)
				s.begin() // the rebalances hold up every partition
				time.Sleep(noticeStall)
			},
		},
		{
			name: "out-of-range", client: aiokafka, source: "aio-libs/aiokafka#261",
			asked: "why is the offset out of range after my consumer was down?",
			truth: score.Truth{
				Fault:  "retention deletes messages while the consumer is down",
				Causes: []string{"messagesLost"}, Pages: true,
				Symptoms: []string{"noConsumers", "retentionRisk", "offsetsSkipped", "offsetResetApplied", timedOut, left, sessionTimeout, joined, restart},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1, "retention.ms", "30000", "segment.ms", "10000")
				s.produceEvery(time.Second, topic, 2)
				start := func() *member {
					return s.library(aiokafka, "app", offsetReset, "earliest", autoCommit, "false").do("commit", "next").do("start", topic)
				}
				m := start()
				time.Sleep(25 * time.Second)
				s.beginIn(topic, 0)
				m.kill()
				time.Sleep(85 * time.Second)
				// Restart right after a segment is deleted, so that the next deletion cannot change the count.
				previous := s.logStart(topic)
				await.True(s.t, "a segment is deleted", func() bool { time.Sleep(pollInterval); return s.logStart(topic) > previous })
				s.run.Lost = new(s.logStart(topic) - s.committed())
				start()
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "blocked-loop", client: aiokafka, source: "aio-libs/aiokafka#847",
			asked: "why does my consumer lose its membership and have to rejoin?",
			truth: score.Truth{
				Fault:  "the event loop is blocked three times for longer than the session timeout",
				Causes: []string{sessionTimeout, "memberTimeouts"}, Clients: []string{"app"},
				Symptoms: []string{timedOut, left, joined, restart, "noConsumers", "stuck", "rebalanceStorm"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(5*time.Second, topic, 1)
				m := s.library(aiokafka, "app", offsetReset, "earliest", autoCommit, "false").do("commit", "next").do("start", topic)
				s.awaitCommits(1)
				time.Sleep(10 * time.Second)
				s.begin()
				for range 3 {
					m.pause(40 * time.Second)
					time.Sleep(10 * time.Second)
				}
			},
		},
		{
			name: "reused-group", client: kafkaPython, source: "dpkp/kafka-python#708",
			asked: "why do I get only the newest message, although auto_offset_reset is earliest?",
			truth: score.Truth{
				Symptoms: []string{restart, joined, left, "noConsumers"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.send(topic, 7)
				start := func() *member { return s.library(kafkaPython, "app", offsetReset, "earliest").do("start", topic) }
				m := start()
				s.awaitCommits(1)
				m.do("stop")
				time.Sleep(noticeEvent)
				s.send(topic, 1)
				start()
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "endless-batch", client: "Java consumer, as Spring Kafka uses it", source: "spring-projects/spring-kafka#195",
			asked: "why does my slow listener receive the same messages forever?",
			truth: score.Truth{
				Fault:  "every attempt at a batch exceeds max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"endless-batch"}, Ongoing: true, Pages: true,
				Symptoms: []string{"crashLoop", "stuck", left, timedOut, joined, restart, empty, "noConsumers", "rebalanceStorm"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.send(topic, 1)
				s.defaultJava("classic", autoCommit, "false", "max.poll.interval.ms", "15000").
					do("commit").do("journal", os.DevNull, "4000").do("start", topic)
				s.awaitCommits(1)
				s.beginIn(topic, 0)
				s.send(topic, 6)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "failing-recoverer", client: "Java consumer, as Spring Kafka uses it", source: "spring-projects/spring-kafka#4272",
			asked: "why does one partition not advance, although the consumer is running?",
			truth: score.Truth{
				Fault:  "a poison pill is retried forever",
				Causes: []string{"stuck"}, Clients: []string{"failing-recoverer"}, Ongoing: true, Pages: true,
			},
			play: func(s *reproduction) {
				topic := s.input("in", 3)
				s.produceEvery(time.Second, topic, 1, 1, 1)
				s.defaultJava("classic", autoCommit, "false").
					do("commit").do("journal", os.DevNull, "100").do("retry", "1", "20").do("start", topic)
				s.awaitEnd(topic, 1, 20)
				s.beginIn(topic, 1)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "outpaced", client: "librdkafka", source: "confluentinc/confluent-kafka-go#169",
			asked: "why does the lag of my group always grow?",
			truth: score.Truth{
				Fault:  "producers write 24 messages per second, and the members process 10",
				Causes: []string{"fallingBehind"}, Ongoing: true,
				Symptoms: []string{"behind", joined, "offsetResetApplied"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 8)
				s.produceEvery(time.Second, topic, 3, 3, 3, 3, 3, 3, 3, 3)
				s.begin()
				for _, client := range []string{"1", "2"} {
					s.defaultLibrdkafka(client, "classic").do("journal", os.DevNull, "200").do("start", topic)
				}
				time.Sleep(20*time.Second + noticeStall)
			},
		},
		{
			name: "both-assign", client: "librdkafka", source: "confluentinc/confluent-kafka-python#143",
			asked: "why do both consumers of my group receive every message?",
			truth: score.Truth{
				Fault:  "two consumers assign() themselves the same partitions",
				Causes: []string{"commitsWithoutMembers", "offsetsOscillate"}, Ongoing: true,
				Symptoms: []string{"offsetsRewound", empty},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 3)
				s.produceEvery(time.Second, topic, 1, 1, 1)
				s.begin()
				for _, client := range []string{"1", "2"} {
					s.defaultLibrdkafka(client, "classic").do("assign", "3").do("start", topic)
				}
				time.Sleep(noticeStall)
			},
		},
		{
			name: "other-topic-joins", client: "librdkafka", source: "Blizzard/node-rdkafka#1079",
			asked: "why is a message delivered again when my consumer of another topic starts?",
			truth: score.Truth{
				Fault:  "a consumer of another topic joins with the same group.id",
				Causes: []string{"subscriptionsDiffer"}, Clients: []string{"other-topic-joins-2"},
				Symptoms: []string{joined, "neverCommitted", "offsetsRewound"},
			},
			play: func(s *reproduction) {
				first, second := s.input("first", 1), s.input("second", 1)
				s.send(first, 1)
				s.defaultLibrdkafka("1", "classic", autoCommit, "false").do("commit", "20000").do("start", first)
				s.awaitCommits(1)
				s.send(first, 1)
				time.Sleep(3 * time.Second)
				s.begin()
				s.run.Repeated = new(int64(1))
				s.defaultLibrdkafka("2", "classic", autoCommit, "false").do("commit", "0").do("start", second)
				time.Sleep(10*time.Second + noticeEvent)
			},
		},
		{
			name: "rebalance-blocked", client: "franz-go", source: "grafana/mimir#8244",
			asked: "why does a new member get no partitions, and consumption stop?",
			truth: score.Truth{
				Fault:  "a member never allows a rebalance",
				Causes: []string{"rebalanceWaiting", pollTimeout}, Clients: []string{"app-1"},
				Symptoms: []string{joined, timedOut, left, followUp, preparing, sessionTimeout, "stuck"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 4)
				s.produceEvery(time.Second, topic, 1, 1, 1, 1)
				s.franzGo("app-1").do("defaults").do("block-rebalances").do("start", topic)
				s.awaitCommits(4)
				time.Sleep(15 * time.Second)
				s.begin()
				s.franzGo("app-2").do("defaults").do("start", topic)
				time.Sleep(noticeStall)
			},
		},
	}
}
