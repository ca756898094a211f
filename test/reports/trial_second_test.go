//go:build e2e && unix

package reports

import (
	"os"
	"syscall"
	"time"
)

// secondTrial returns the 10 reports of the second blind trial.
func secondTrial() []report {
	return []report{
		{
			name: "added-partitions", client: sarama, source: "IBM/sarama#1739",
			asked:    "why are the messages in the partitions that I added not consumed?",
			expected: "partitions 2 and 3 are assigned to no member, because the client has not noticed them; trigger a rebalance or refresh metadata sooner",
			says:     []string{`No member`, `added-partitions-in 2-3`, `not discovered`},
			text:     []string{`restart\s+a\s+member`},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				s.library(sarama, "app").do("start", topic)
				s.awaitCommits(2)
				time.Sleep(10 * time.Second)
				s.extend(topic, 2, 4)
				s.produceEvery(time.Second, topic, 0, 0, 1, 1)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "quick-recreate", client: "librdkafka", source: "confluentinc/confluent-kafka-python#1787",
			asked:    "why does my consumer silently miss messages, although it still has its assignment?",
			expected: "the topic was deleted and created again while the member kept its assignment and position; restart the consumer",
			says:     []string{`quick-recreate-in was deleted and re-created`},
			text:     []string{`Restart`},
			not:      []string{`never\s+committed`},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.send(topic, 50)
				s.defaultLibrdkafka("1", "classic", "topic.metadata.refresh.interval.ms", "300000", offsetReset, "earliest").do("start", topic)
				s.awaitCommits(1)
				time.Sleep(10 * time.Second)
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
			asked:    "why are some messages processed twice when I start another consumer?",
			expected: "app-2's join rebalanced the group, and messages that app-1 had fetched but not yet committed were delivered again",
			says:     []string{`app-2 \S+ joined`},
			miss:     "it mentions the redelivery only in runs in which a committed offset moves backward",
			not:      []string{`skipped`},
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
				start("app-2")
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "bad-message", client: "librdkafka", source: "getsentry/snuba#5509",
			asked:    "why does my consumer keep crashing and make no progress?",
			expected: "every restart fails at offset 20 of partition 0; inspect that message, and fix or skip it",
			says:     []string{`crash loop`, `bad-message-in 0 at offset 20`},
			text:     []string{`poison\s+pill`},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				m := s.defaultLibrdkafka("1", "classic", autoCommit, "false").do("commit", "0").do("fail", "0", "20").do("start", topic)
				time.Sleep(20 * time.Second)
				for _, backoff := range []time.Duration{10, 20, 40} { // as in Kubernetes
					time.Sleep(backoff*time.Second + 5*time.Second)
					m.do("stop").do("start", topic)
				}
				time.Sleep(45 * time.Second)
			},
		},
		{
			name: "database-down", client: kafkaJS, source: "dydxprotocol/v4-chain#3367",
			asked:    "the process is alive and passes its health checks, so why does it consume nothing?",
			expected: "the consumer keeps leaving and rejoining without getting past the same offset, because its handler fails; read its log",
			says:     []string{`crash loop`, `database-down-in 0 at offset 20`},
			text:     []string{`application's\s+log`},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				s.library(kafkaJS, "app", offsetReset, "earliest").do("at", "0", "20", "fail").do("start", topic)
				time.Sleep(20*time.Second + noticeStall)
			},
		},
		{
			name: "slow-start", client: kafkaJS, source: "tulios/kafkajs#701",
			asked:    "why does my restarted consumer take more than 20 s to join?",
			expected: "the previous process did not leave, so the rebalance waited for its session timeout (30 s); disconnect on shutdown, or lower sessionTimeout",
			says:     []string{`restarted without leaving`, `waited .*session timeout \(30 s\)`},
			not:      []string{`out of the group for \d+ ms`},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				start := func() *member { return s.library(kafkaJS, "app", offsetReset, "earliest").do("start", topic) }
				m := start()
				s.awaitCommits(1)
				time.Sleep(noticeEvent)
				m.kill()
				time.Sleep(3 * time.Second)
				start()
				time.Sleep(30*time.Second + noticeEvent)
			},
		},
		{
			name: "older-messages", client: "librdkafka", source: "confluentinc/librdkafka#1233",
			asked:    "why does my consumer receive new messages, but not the 100 that were already in the topic?",
			expected: "the group had no committed offset, so it started at the end and skipped them; set auto.offset.reset=earliest",
			says:     []string{`skipped a backlog of up to 100 messages`, `auto\.offset\.reset decided`},
			text:     []string{`With\s+latest`, `earliest\s+offset`},
			not:      []string{`regardless\s+of`},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.send(topic, 100)
				time.Sleep(noticeEvent)
				s.defaultLibrdkafka("1", "classic", offsetReset, "latest").do("start", topic)
				time.Sleep(noticeEvent)
				s.send(topic, 1)
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "uneven-lag", client: "Java consumer", source: "banzaicloud/koperator#887",
			asked:    "why does lag accumulate in only one partition?",
			expected: "partition 0 receives more than its member can process; speed up the processing or spread the keys, since more members will not help",
			says:     []string{`hot partition uneven-lag-in 0`},
			text:     []string{`speed\s+up\s+processing`, `More\s+members\s+cannot`},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 10, 1)
				for _, client := range []string{"uneven-lag-1", "uneven-lag-2"} {
					s.start("GroupMember", client).set(offsetReset, "earliest", "max.poll.records", "20").
						do("journal", os.DevNull, "200").do("start", topic)
				}
				time.Sleep(20*time.Second + noticeStall)
			},
		},
		{
			name: "deadlocked", client: kafkaPython, source: "dpkp/kafka-python#1554",
			asked:    "my consumer process is still running, so why has consumption stopped?",
			expected: "the only member stopped sending heartbeats and was removed, so the group has no members and lag grows; the process is hung, restart it",
			says:     []string{`has no members`, `messages are waiting`},
			text:     []string{`hung`, `thread\s+dump`},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(time.Second, topic, 1)
				m := s.library(kafkaPython, "app", offsetReset, "earliest").do("start", topic)
				s.awaitCommits(1)
				time.Sleep(10 * time.Second)
				s.must(m.Signal(syscall.SIGSTOP))
				time.Sleep(noticeStall)
			},
		},
		{
			name: "new-protocol-lag", client: "franz-go", source: "twmb/franz-go#1318",
			asked:    "why does my KIP-848 group show no offsets, although it processes messages?",
			expected: "the member has never committed an offset; its auto-commit is not running",
			says:     []string{`no committed offset`, `new-protocol-lag-in 0-1`},
			text:     []string{`fix .*commits`},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				// The bug has been fixed, so auto-commit is disabled instead.
				s.franzGo("app").do("defaults").do("consumer-protocol").do("no-commits").do("start", topic)
				time.Sleep(noticeStall)
			},
		},
	}
}
