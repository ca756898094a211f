//go:build e2e && unix

package reports

import (
	"os"
	"time"
)

const offsetReset, autoCommit = "auto.offset.reset", "enable.auto.commit"

// firstTrial returns the 15 reports of the first blind trial.
func firstTrial() []report {
	return []report{
		{
			name: "leaderless", client: sarama, source: "IBM/sarama#3100",
			asked:    "why did my group stop consuming when a broker failed?",
			expected: "partition 3 has no leader because broker 2 is down; bring the broker back, the consumer is not at fault",
			says:     []string{`leaderless-in 3`, `no leader`},
			text:     []string{`fix .*replica`},
			not:      []string{`poison`},
			play: func(s *reproduction) {
				topic := s.place(s.group+"-in", []int32{witness, witness, witness, expendable})
				s.send(topic, 3, 3, 3, 3)
				s.produceEvery(time.Second, topic, 1, 1, 1)
				s.library(sarama, "app", offsetReset, "earliest").do("start", topic)
				s.awaitCommits(4)
				time.Sleep(20 * time.Second)
				s.mu.Lock()
				err := s.KillBroker(expendable)
				s.mu.Unlock()
				s.must(err)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "marks-only", client: sarama, source: "IBM/sarama#1662",
			asked:    "I mark every message, so why do I get all of them again after a restart?",
			expected: "the group has never committed an offset, so each start begins at the initial offset; enable auto-commit or call Commit",
			says:     []string{`no committed offset`, `marks-only-in 0-1`},
			text:     []string{`fix .*commits`},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				start := func() *member {
					return s.library(sarama, "app", offsetReset, "earliest", autoCommit, "false").do("start", topic)
				}
				m := start()
				time.Sleep(noticeStall - noticeEvent)
				m.do("stop")
				start()
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "restart-gap", client: kafkaGo, source: "segmentio/kafka-go#904",
			asked:    "why are messages that were produced during a restart never delivered?",
			expected: "partition 2 had no committed offset, so the restarted reader began at its end and skipped 5 messages; use FirstOffset",
			says:     []string{`no committed offset in restart-gap-in 2`, `auto\.offset\.reset`},
			text:     []string{`5\s+messages`, `earliest\s+offset`},
			not:      []string{`failed\s+on\s+its\s+first\s+batch`},
			play: func(s *reproduction) {
				topic := s.input("in", 3)
				start := func() *member { return s.library(kafkaGo, "app", offsetReset, "latest").do("start", topic) }
				m := start()
				time.Sleep(25 * time.Second)
				s.send(topic, 1, 1)
				s.awaitCommits(2)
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
			asked:    "why does the reader of a new group fetch nothing, although its topic has messages?",
			expected: "one of the subscribed topics does not exist, and the member was assigned nothing; create it or remove it from the list",
			says:     []string{`one-topic-absent-later, which does not exist`},
			text:     []string{`No\s+member\s+of\s+one-topic-absent\s+is\s+assigned`},
			not:      []string{`did you mean`},
			play: func(s *reproduction) {
				topic := s.input("in", 2)
				s.produceEvery(time.Second, topic, 1, 1)
				s.library(kafkaGo, "app").do("start", topic, s.group+"-later")
				time.Sleep(noticeStall)
			},
		},
		{
			name: "own-offset", client: kafkaJS, source: "tulios/kafkajs#1232",
			asked:    "why do I receive a message again that I have committed?",
			expected: "the application commits the message's own offset, so it is always one short; commit the offset plus one",
			says:     []string{`at offset 4`, `one offset short`},
			text:     []string{`plus\s+1`},
			not:      []string{`1 message waiting`},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				start := func() *member {
					return s.library(kafkaJS, "app", offsetReset, "earliest", autoCommit, "false").do("commit", "same").do("start", topic)
				}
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
			asked:    "why does the group keep rebalancing?",
			expected: "the handler takes longer than sessionTimeout (30 s), so members are removed and rejoin; raise it, or send heartbeats from the handler",
			says:     []string{`long-handler-in 0 at offset 25`, `outlasts a timeout`},
			text:     []string{`sessionTimeout`, `heartbeat\(\)`},
			not:      []string{`static\s+membership`, `longest\s+restart`},
			play: func(s *reproduction) {
				topic := s.input("in", 4)
				for _, client := range []string{"app-1", "app-2"} {
					s.library(kafkaJS, client, offsetReset, "earliest").do("at", "0", "25", "40000").do("start", topic)
				}
				s.settle(2) // otherwise the slow message may be in the first batch, and offset 25 is never committed
				s.produceEvery(time.Second, topic, 1, 1, 1, 1)
				time.Sleep(25*time.Second + noticeStall)
			},
		},
		{
			name: "out-of-range", client: aiokafka, source: "aio-libs/aiokafka#261",
			asked:    "why is the offset out of range after my consumer was down?",
			expected: "retention deleted messages that the group had not consumed while it was down; they are lost, so raise the retention",
			says:     []string{`deleted \d+ messages in out-of-range-in 0`},
			text:     []string{`retention`},
			play: func(s *reproduction) {
				topic := s.input("in", 1, "retention.ms", "30000", "segment.ms", "10000")
				s.produceEvery(time.Second, topic, 2)
				start := func() *member { return s.library(aiokafka, "app", offsetReset, "earliest").do("start", topic) }
				m := start()
				time.Sleep(25 * time.Second)
				m.kill()
				time.Sleep(90 * time.Second)
				s.t.Log("while the consumer is down:", s.describe())
				start()
				time.Sleep(noticeEvent)
			},
		},
		{
			name: "blocked-loop", client: aiokafka, source: "aio-libs/aiokafka#847",
			asked:    "why does my consumer lose its membership and have to rejoin?",
			expected: "the member sent no heartbeat within session_timeout_ms (10 s), because its event loop was blocked; stop blocking it, or raise the timeout",
			says:     []string{`no heartbeat within the session timeout \(10 s\)`},
			text:     []string{`event\s+loop`, `session_timeout_ms`},
			not:      []string{`skipped`, `offset\s+reset`},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.produceEvery(5*time.Second, topic, 1)
				m := s.library(aiokafka, "app", offsetReset, "earliest", autoCommit, "false").do("commit", "next").do("start", topic)
				s.awaitCommits(1)
				for range 3 {
					time.Sleep(10 * time.Second)
					m.pause(40 * time.Second)
				}
				time.Sleep(10 * time.Second)
			},
		},
		{
			name: "reused-group", client: kafkaPython, source: "dpkp/kafka-python#708",
			asked:    "why do I get only the newest message, although auto_offset_reset is earliest?",
			expected: "nothing is broken: the group already had a committed offset from an earlier run, resumed there, and is caught up",
			not:      []string{`max\.poll\.interval\.ms`, `warning|critical`, `skipped`},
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
			asked:    "why does my slow listener receive the same messages forever?",
			expected: "a batch takes longer than max.poll.interval.ms (15 s), so the member is removed before it commits and starts over; raise it or lower max.poll.records",
			says:     []string{`endless-batch-in 0 at offset 1`, `outlasts a timeout`},
			text:     []string{`max\.poll\.interval\.ms\s+\(15\s+s\)`, `max\.poll\.records`},
			play: func(s *reproduction) {
				topic := s.input("in", 1)
				s.send(topic, 1)
				s.defaultJava("classic", autoCommit, "false", "max.poll.interval.ms", "15000").
					do("commit").do("journal", os.DevNull, "4000").do("start", topic)
				s.awaitCommits(1)
				s.send(topic, 6)
				time.Sleep(noticeStall)
			},
		},
		{
			name: "failing-recoverer", client: "Java consumer, as Spring Kafka uses it", source: "spring-projects/spring-kafka#4272",
			asked:    "why does one partition not advance, although the consumer is running?",
			expected: "the live member does not get past offset 20 of partition 1; fix or skip that message",
			says:     []string{`failing-recoverer-in 1 at offset 20`},
			text:     []string{`still\s+in\s+the\s+group`, `poison\s+pill`},
			play: func(s *reproduction) {
				topic := s.input("in", 3)
				s.produceEvery(time.Second, topic, 1, 1, 1)
				s.defaultJava("classic", autoCommit, "false").
					do("commit").do("journal", os.DevNull, "100").do("retry", "1", "20").do("start", topic)
				time.Sleep(20*time.Second + noticeStall)
			},
		},
		{
			name: "outpaced", client: "librdkafka", source: "confluentinc/confluent-kafka-go#169",
			asked:    "why does the lag of my group always grow?",
			expected: "the members process 10 messages per second and 24 are produced; add members or process faster",
			says:     []string{`falling behind in outpaced-in 0-7`},
			text:     []string{`producers\s+write\s+2[2-6]`, `Add members`},
			not:      []string{`hot partition`},
			play: func(s *reproduction) {
				topic := s.input("in", 8)
				s.produceEvery(time.Second, topic, 3, 3, 3, 3, 3, 3, 3, 3)
				for _, client := range []string{"1", "2"} {
					s.defaultLibrdkafka(client, "classic").do("journal", os.DevNull, "200").do("start", topic)
				}
				time.Sleep(20*time.Second + noticeStall)
			},
		},
		{
			name: "both-assign", client: "librdkafka", source: "confluentinc/confluent-kafka-python#143",
			asked:    "why do both consumers of my group receive every message?",
			expected: "the consumers use assign() and are not members, so Kafka does not divide the partitions among them; use subscribe()",
			says:     []string{`no members, but is in use`},
			text:     []string{`assign\(\)`, `does\s+not\s+divide`},
			not:      []string{`warning|critical`},
			play: func(s *reproduction) {
				topic := s.input("in", 3)
				s.produceEvery(time.Second, topic, 1, 1, 1)
				for _, client := range []string{"1", "2"} {
					s.defaultLibrdkafka(client, "classic").do("assign", "3").do("start", topic)
				}
				time.Sleep(noticeStall)
			},
		},
		{
			name: "other-topic-joins", client: "librdkafka", source: "Blizzard/node-rdkafka#1079",
			asked:    "why is a message delivered again when my consumer of another topic starts?",
			expected: "both consumers share a group ID, so the second one's join revoked the first one's partition before it committed; use separate groups or cooperative rebalancing",
			says:     []string{`other-topic-joins-2 \S+ joined`, `different topics`},
			text:     []string{`share\s+this\s+group\.id`, `revoked`},
			play: func(s *reproduction) {
				first, second := s.input("first", 1), s.input("second", 1)
				s.send(first, 1)
				s.defaultLibrdkafka("1", "classic", autoCommit, "false").do("commit", "20000").do("start", first)
				s.awaitCommits(1)
				s.send(first, 1)
				time.Sleep(3 * time.Second)
				s.defaultLibrdkafka("2", "classic", autoCommit, "false").do("commit", "0").do("start", second)
				time.Sleep(10*time.Second + noticeEvent)
			},
		},
		{
			name: "rebalance-blocked", client: "franz-go", source: "grafana/mimir#8244",
			asked:    "why does a new member get no partitions, and consumption stop?",
			expected: "app-1 does not release its partitions in the rebalance that app-2 triggered; look at app-1, which blocks the rebalance",
			says:     []string{`app-2 \S+ joined`, `app-1 \S+ blocked the rebalance`},
			play: func(s *reproduction) {
				topic := s.input("in", 4)
				s.produceEvery(time.Second, topic, 1, 1, 1, 1)
				s.franzGo("app-1").do("defaults").do("block-rebalances").do("start", topic)
				s.awaitCommits(4)
				time.Sleep(15 * time.Second)
				s.franzGo("app-2").do("defaults").do("start", topic)
				time.Sleep(noticeStall)
			},
		},
	}
}
