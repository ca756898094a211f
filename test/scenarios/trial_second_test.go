//go:build unix

package scenarios

import (
	"os"
	"syscall"
	"time"

	"github.com/kraftside/kraftside/test/score"
)

// secondTrial returns the 10 reports of the second blind trial.
func secondTrial() []scenario {
	return []scenario{
		{
			name: "added-partitions", client: sarama, source: "IBM/sarama#1739",
			asked: "why are the messages in the partitions that I added not consumed?",
			truth: score.Truth{
				Fault:  "partitions are added, and the group leader does not refresh its metadata",
				Causes: []string{"partitionsUnassigned"}, Ongoing: true, Pages: true,
				Symptoms: []string{"neverCommitted"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				s.library(sarama, "app").do("start", topic)
				s.awaitCommits(2)
				time.Sleep(10 * time.Second)
				s.beginIn(topic, 2, 3)
				s.extend(topic, 2, 4)
				s.produceEvery(time.Second, topic, 0, 0, 1, 1)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "quick-recreate", client: "librdkafka", source: "confluentinc/confluent-kafka-python#1787",
			asked: "why does my consumer silently miss messages, although it still has its assignment?",
			truth: score.Truth{
				Fault:  "the topic is re-created, and the member keeps its position",
				Causes: []string{"assignedTopicDeleted", "rebalance/metadata/id"}, Ongoing: true, Pages: true,
				Symptoms: []string{"neverCommitted", "offsetsRemoved", "offsetResetApplied", "stuck", "topicMissing"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.send(topic, 50)
				s.defaultLibrdkafka("1", "classic", "topic.metadata.refresh.interval.ms", "300000", offsetReset, "earliest").do("start", topic)
				s.awaitCommits(1)
				time.Sleep(10 * time.Second)
				s.beginIn(topic, 0)
				_, err := s.Admin().DeleteTopic(s.t.Context(), topic)
				s.must(err)
				s.input("in", 1)
				time.Sleep(5 * time.Second)
				s.produceEvery(15*time.Second, topic, 1)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "join-duplicates", client: kafkaGo, source: "segmentio/kafka-go#1259",
			asked: "why are some messages processed twice when I start another consumer?",
			truth: score.Truth{
				Fault:  "a member joins while another has uncommitted messages",
				Causes: []string{joined}, Clients: []string{"app-2"},
				Symptoms: []string{"offsetsRewound"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				start := func(client string) {
					s.library(kafkaGo, client, "auto.commit.interval.ms", "1000").do("work", "40").do("start", topic)
				}
				start("app-1")
				// The sidecar must see the group own an empty topic, or it cannot rule out a skipped backlog.
				s.settle(1)
				time.Sleep(10 * time.Second)
				s.produceEvery(time.Second, topic, 10, 10)
				time.Sleep(time.Minute)
				s.begin()
				start("app-2")
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "bad-message", client: "librdkafka", source: "getsentry/snuba#5509",
			asked: "why does my consumer keep crashing and make no progress?",
			truth: score.Truth{
				Fault:  "a poison pill crashes the consumer after every restart",
				Causes: []string{"crashLoop", "stuck"}, Clients: []string{"bad-message-1"}, Ongoing: true, Pages: true,
				Symptoms: []string{"noConsumers", left, joined, restart, empty},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				m := s.defaultLibrdkafka("1", "classic", autoCommit, "false").do("commit", "0").do("fail", "0", "20").do("start", topic)
				s.awaitEnd(topic, 0, 20)
				s.beginIn(topic, 0)
				for _, backoff := range []time.Duration{10, 20, 40} { // as in Kubernetes
					time.Sleep(backoff*time.Second + 5*time.Second)
					m.do("stop").do("start", topic)
				}
				time.Sleep(45 * time.Second)
			},
		},
		{
			name: "database-down", client: kafkaJS, source: "dydxprotocol/v4-chain#3367",
			asked: "the process is alive and passes its health checks, so why does it consume nothing?",
			truth: score.Truth{
				Fault:  "the handler throws on one message, and the consumer restarts itself",
				Causes: []string{"crashLoop", "stuck"}, Clients: []string{"app"}, Ongoing: true, Pages: true,
				Symptoms: []string{"noConsumers", left, joined, restart, empty, "rebalanceStorm"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				s.library(kafkaJS, "app", offsetReset, "earliest").do("at", "0", "20", "fail").do("start", topic)
				s.awaitEnd(topic, 0, 20)
				s.beginIn(topic, 0)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "slow-start", client: kafkaJS, source: "tulios/kafkajs#701",
			asked: "why does my restarted consumer take more than 20 s to join?",
			truth: score.Truth{
				Fault:  "a member is killed, and its successor waits for the session to expire",
				Causes: []string{sessionTimeout, timedOut}, Clients: []string{"app"},
				Symptoms: []string{restart, joined, left, "rebalanceWaiting", "stuck"},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				start := func() *member { return s.library(kafkaJS, "app", offsetReset, "earliest").do("start", topic) }
				m := start()
				s.awaitCommits(1)
				time.Sleep(noticeEvent)
				s.begin()
				m.kill()
				time.Sleep(3 * time.Second)
				start()
				time.Sleep(30*time.Second + noticeEvent)
			},
		},
		// The skipped messages are older than the group, so they deserve no page.
		{
			name: "older-messages", client: "librdkafka", source: "confluentinc/librdkafka#1233",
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
			name: "uneven-lag", client: "Java consumer", source: "banzaicloud/koperator#887",
			asked: "why does lag accumulate in only one partition?",
			truth: score.Truth{
				Fault:  "one partition receives more messages than its owner can process",
				Causes: []string{"hotPartition"}, Ongoing: true,
				Symptoms: []string{"fallingBehind", "behind", joined},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 10, 1)
				s.beginIn(topic, 0)
				for _, client := range []string{"uneven-lag-1", "uneven-lag-2"} {
					s.start("GroupMember", client).set(offsetReset, "earliest", "max.poll.records", "20").
						do("journal", os.DevNull, "200").do("start", topic)
				}
				time.Sleep(20*time.Second + noticeStall)
			},
		},
		{
			name: "deadlocked", client: kafkaPython, source: "dpkp/kafka-python#1554",
			asked: "my consumer process is still running, so why has consumption stopped?",
			truth: score.Truth{
				Fault:  "the only member hangs, and sends no heartbeats",
				Causes: []string{sessionTimeout, timedOut}, Clients: []string{"app"}, Ongoing: true, Pages: true,
				Symptoms: []string{"noConsumers", "stuck", left, empty},
			},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				m := s.library(kafkaPython, "app", offsetReset, "earliest").do("start", topic)
				s.awaitCommits(1)
				time.Sleep(10 * time.Second)
				s.begin()
				s.must(m.Signal(syscall.SIGSTOP))
				time.Sleep(noticeStall)
			},
		},
		{
			name: "new-protocol-lag", client: "franz-go", source: "twmb/franz-go#1318",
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
	}
}
