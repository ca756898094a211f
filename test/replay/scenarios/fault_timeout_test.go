//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/kraftside/kraftside/test/replay/score"
)

// timeoutFaults returns members that exceed their poll interval or their session timeout.
func timeoutFaults() []scenario {
	// A member processes for 12 s, although max.poll.interval.ms is only about 5 s.
	tooLong := func(join func(s *reproduction, client string) *member) func(*reproduction) {
		return func(s *reproduction) {
			topic := s.topic("orders", 4)
			join(s, "fast").do("start", topic)
			s.settle(1)
			m := join(s, "slow").do("start", topic)
			s.settle(2)
			s.begin()
			m.do("busy", "12000")
			time.Sleep(14 * time.Second) // with KIP-848, librdkafka may be out of the group too briefly for a poll to see it
			s.settle(2)
		}
	}
	const limit = "max.poll.interval.ms"
	return append([]scenario{
		{
			name: "slow-java", batch: "reports", client: "Java consumer, new protocol",
			play:   tooLong(func(s *reproduction, c string) *member { return s.java(c, newProtocol(limit, "5000")...) }),
			asked:  "why does my consumer leave and join all the time? It runs without an error",
			source: "netdata.cloud/guides/kafka/kafka-consumer-rebalance-storm",
			truth: score.Truth{
				Fault:  "a member processes for longer than max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"slow"},
				Symptoms: []string{left, timedOut, joined, restart},
			},
		},
		{
			name: "slow-java-classic", batch: "reports", client: "Java consumer, classic protocol",
			play:   tooLong(func(s *reproduction, c string) *member { return s.java(c, limit, "5000") }),
			asked:  "consumer poll timeout has expired; what does it do to the others?",
			source: "confluentinc/confluent-kafka-dotnet#1220",
			truth: score.Truth{
				Fault:  "a member processes for longer than max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"slow"},
				Symptoms: []string{left, timedOut, joined, restart},
			},
		},
		{
			name: "slow-librdkafka", batch: "reports", client: "librdkafka, classic protocol",
			play: tooLong(func(s *reproduction, c string) *member {
				return s.librdkafka(c, limit, "6000") // must be at least the session timeout
			}),
			asked:  "Application maximum poll interval exceeded: leaving group",
			source: "ClickHouse/ClickHouse#4799",
			truth: score.Truth{
				Fault:  "a member processes for longer than max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"slow"},
				Symptoms: []string{left, timedOut, joined, restart},
			},
		},
		{
			name: "slow-librdkafka-new", batch: "reports", client: "librdkafka, new protocol",
			play:   tooLong(func(s *reproduction, c string) *member { return s.librdkafka(c, newProtocol(limit, "5000")...) }),
			asked:  "a consumer of the new protocol gets and loses its partitions",
			source: "thomhurst/Dekaf#1693",
			truth: score.Truth{
				Fault:  "a member processes for longer than max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"slow"},
				Symptoms: []string{left, timedOut, joined, restart},
			},
		},
		{
			name: "storm", batch: "reports", client: "Java consumer, classic protocol",
			asked:  "rebalance, a bit of consumption, another rebalance, for hours",
			source: "netdata.cloud/guides/kafka/kafka-consumer-rebalance-storm",
			truth: score.Truth{
				Fault:  "every member in turn exceeds max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"storm-0", "storm-1", "storm-2"},
				Symptoms: []string{left, timedOut, joined, restart, "rebalanceWaiting", "rebalanceStorm"},
			},
			play: func(s *reproduction) {
				topic, members := s.topic("orders", 6), []*member{}
				for i := range 3 {
					members = append(members, s.java(fmt.Sprintf("storm-%d", i), limit, "5000").do("start", topic))
				}
				s.settle(3)
				time.Sleep(4 * time.Second)
				s.begin()
				for _, m := range members {
					m.do("busy", "12000")
					time.Sleep(6 * time.Second)
				}
				s.settle(3)
			},
		},
		{
			name: "paused", batch: "reports", client: "Java consumer, classic protocol",
			asked:  "no error, no restart, and yet a rebalance each night: is it the garbage collector?",
			source: "fixwikihub.com/articles/kafka-consumer-group-rebalancing-causing-processing-pause",
			truth: score.Truth{
				Fault:  "a process is suspended for longer than its session timeout",
				Causes: []string{sessionTimeout, timedOut, "memberTimeouts"}, Clients: []string{"paused-b"},
				Symptoms: []string{left, joined, restart},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("paused-a").do("start", topic)
				b := s.java("paused-b").do("start", topic)
				s.settle(2)
				s.begin()
				b.pause(15 * time.Second)
				s.settle(2)
			},
		},
		// A handler regularly takes longer than max.poll.interval.ms, and the member makes progress in between.
		{
			name: "long-batches", batch: "findings", client: "Java consumer",
			truth: score.Truth{
				Fault:  "the member exceeds max.poll.interval.ms every 45 s",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"long-batches"}, Ongoing: true,
				Symptoms: []string{
					"rebalanceStorm", left, timedOut, joined, restart, empty, "noConsumers", "stuck", "offsetsRewound",
					"cause/slowProcessing",
				},
			},
			play: func(s *reproduction) {
				m := s.defaultJava("consumer", "max.poll.interval.ms", "10000").do("start", steady)
				s.awaitCommits(2)
				s.begin()
				s.every(45*time.Second, func(context.Context) { m.do("busy", "20000") })
			},
		},
		{
			name: "long-handler", batch: "trial", client: kafkaJS, source: "tulios/kafkajs#375",
			asked: "why does the group keep rebalancing?",
			truth: score.Truth{
				Fault:  "one message blocks the event loop for longer than the session timeout",
				Causes: []string{sessionTimeout, "memberTimeouts"}, Ongoing: true, Pages: true,
				Symptoms: []string{
					"crashLoop", "stuck", timedOut, left, joined, restart, preparing, empty, "rebalanceWaiting",
					"rebalanceStorm", "noConsumers", "fallingBehind", "behind", "offsetsRewound", "cause/slowProcessing",
					"cause/sessionTimeout",
				},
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
			name: "blocked-loop", batch: "trial", client: aiokafka, source: "aio-libs/aiokafka#847",
			asked: "why does my consumer lose its membership and have to rejoin?",
			truth: score.Truth{
				Fault:  "the event loop is blocked three times for longer than the session timeout",
				Causes: []string{sessionTimeout, "memberTimeouts"}, Clients: []string{"app"},
				Symptoms: []string{timedOut, left, joined, restart, "noConsumers", "stuck", "rebalanceStorm", "cause/sessionTimeout"},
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
			name: "endless-batch", batch: "trial", client: "Java consumer, as Spring Kafka uses it", source: "spring-projects/spring-kafka#195",
			asked: "why does my slow listener receive the same messages forever?",
			truth: score.Truth{
				Fault:  "every attempt at a batch exceeds max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"endless-batch"}, Ongoing: true, Pages: true,
				Symptoms: []string{
					"crashLoop", "stuck", left, timedOut, joined, restart, empty, "noConsumers", "rebalanceStorm",
					"cause/slowProcessing",
				},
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
			name: "ingest-events", batch: "blind-1", client: "librdkafka, as in Sentry",
			asked:  "The pod is running. Why are events not ingested?",
			source: "getsentry/self-hosted#2671",
			truth: score.Truth{
				Fault: "the member exceeds a poll interval of 30 s, and never rejoins", Ongoing: true, Pages: true,
				Causes: because("slowProcessing"), Symptoms: withTurnover("noConsumers", pollTimeout),
			},
			play: asReport(librdkafka, func(r report) {
				r.hangAt(6.2, "max.poll.interval.ms", "30000", "session.timeout.ms", "30000")
			}),
		},
	}, matrix(
		fault{
			name: "poll-timeout", batch: "causes-client", clients: []client{{java, "consumer"}, {librdkafka, "classic"}, {kafkaPython, "classic"}},
			truth: halts("a message takes longer than max.poll.interval.ms", because("slowProcessing"),
				withChurn("stuck", "noConsumers", "crashLoop", "memberTimeouts", "rebalanceStorm", "fallingBehind", "behind", pollTimeout,
					"cause/application", "cause/processingSlowed")...),
			play: func(c *cell) {
				settings := []string{"max.poll.interval.ms", "20000"}
				if c.protocol == "classic" {
					settings = append(settings, "session.timeout.ms", "10000")
				}
				members := c.startTeam(1, c.newTraffic(spread).topic, settings...)
				c.injectFault()
				members.do("work", "25000")
			},
		},
	)...)
}
