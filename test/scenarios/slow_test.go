//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/test/score"
)

// slow returns the problem reports about members that are too slow to poll, heartbeat or revoke partitions.
func slow() []scenario {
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
	return []scenario{
		{
			name: "slow-java", client: "Java consumer, new protocol", play: tooLong(func(s *reproduction, c string) *member { return s.java(c, newProtocol(limit, "5000")...) }),
			asked:  "why does my consumer leave and join all the time? It runs without an error",
			source: "netdata.cloud/guides/kafka/kafka-consumer-rebalance-storm",
			truth: score.Truth{
				Fault:  "a member processes for longer than max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"slow"},
				Symptoms: []string{left, timedOut, joined, restart},
			},
		},
		{
			name: "slow-java-classic", client: "Java consumer, classic protocol", play: tooLong(func(s *reproduction, c string) *member { return s.java(c, limit, "5000") }),
			asked:  "consumer poll timeout has expired; what does it do to the others?",
			source: "confluentinc/confluent-kafka-dotnet#1220",
			truth: score.Truth{
				Fault:  "a member processes for longer than max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"slow"},
				Symptoms: []string{left, timedOut, joined, restart},
			},
		},
		{
			name: "slow-librdkafka", client: "librdkafka, classic protocol",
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
			name: "slow-librdkafka-new", client: "librdkafka, new protocol", play: tooLong(func(s *reproduction, c string) *member { return s.librdkafka(c, newProtocol(limit, "5000")...) }),
			asked:  "a consumer of the new protocol gets and loses its partitions",
			source: "thomhurst/Dekaf#1693",
			truth: score.Truth{
				Fault:  "a member processes for longer than max.poll.interval.ms",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"slow"},
				Symptoms: []string{left, timedOut, joined, restart},
			},
		},
		{
			name: "storm", client: "Java consumer, classic protocol",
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
			name: "waits-for-poll", client: "Java consumer, classic protocol",
			asked:  "the group hangs in PreparingRebalance; the new pod gets nothing, and the old one does nothing",
			source: "confluentinc/confluent-kafka-python#208",
			truth: score.Truth{
				Fault:  "a busy member does not rejoin during a rebalance",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"busy"}, Ongoing: true, Pages: true,
				Symptoms: []string{preparing, joined, "stuck"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				busy := s.java("busy", limit, "120000").do("start", topic)
				joining := s.java("new", limit, "120000")
				s.settle(1)
				s.begin()
				busy.do("busy", "110000")
				time.Sleep(time.Second)
				s.send(topic, 1, 1, 1, 1)
				joining.do("start", topic)
				s.awaitRebalancing()
				time.Sleep(12 * time.Second)
			},
		},
		{
			name: "removed-while-joining", client: "Java consumer, classic protocol, static members",
			asked:  "after a new pod came, one consumer has all partitions and the others are idle",
			source: "confluentinc/parallel-consumer#646",
			truth: score.Truth{
				Fault:  "two static members exceed max.poll.interval.ms during a rebalance",
				Causes: []string{pollTimeout, timedOut}, Clients: []string{"one", "two"},
				Symptoms: []string{left, joined, sessionTimeout, "rebalanceWaiting"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				pod := func(client, instance string) *member {
					return s.java(client, limit, "8000", "group.instance.id", instance, "session.timeout.ms", "25000")
				}
				one, two, three := pod("one", "pod-1").do("start", topic), pod("two", "pod-2").do("start", topic), pod("three", "pod-3")
				s.settle(2)
				s.begin()
				one.do("busy", "180000")
				two.do("busy", "180000")
				three.do("start", topic)
				s.settle(1)
			},
		},
		{
			name: "paused", client: "Java consumer, classic protocol",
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
		{
			name: "holds-partitions", client: "Java consumer, new protocol",
			asked:  "the new member waits for its partitions",
			source: "apache/kafka#19723",
			truth: score.Truth{
				Fault:  "a member takes 8 s to revoke its partitions",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"holds-a"},
				Symptoms: []string{joined},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("holds-a", newProtocol()...).do("start", topic).do("revoking", "8000")
				s.settle(1)
				s.begin()
				s.java("holds-b", newProtocol()...).do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "holds-too-long", client: "Java consumer, new protocol",
			asked:  "a member is fenced although it heartbeats",
			source: "apache/kafka#19723 (KAFKA-19233)",
			truth: score.Truth{
				Fault:  "a member does not revoke its partitions within max.poll.interval.ms",
				Causes: []string{pollTimeout, timedOut}, Clients: []string{"long-a"},
				Symptoms: []string{joined, left, restart, "rebalanceWaiting"},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				a := s.java("long-a", newProtocol(limit, "5000")...).do("start", topic).do("revoking", "9000")
				s.settle(1)
				epoch := s.epoch()
				s.begin()
				s.java("long-b", newProtocol(limit, "5000")...).do("start", topic)
				s.reach(epoch + 1)
				time.Sleep(time.Second) // by now the member has been told to revoke its partitions
				a.do("revoking", "0")   // applies to the next revocation
				s.reach(epoch + 3)
				s.settle(2)
			},
		},
		{
			name: "slow-to-revoke", client: "Java consumer, classic protocol",
			asked:  "each deployment stops all consumers for as long as the slowest needs",
			source: "fixwikihub.com/articles/kafka-consumer-group-rebalancing-causing-processing-pause",
			truth: score.Truth{
				Fault:  "a member takes 8 s to revoke its partitions",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"revoke-a"},
				Symptoms: []string{joined},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("revoke-a").do("start", topic).do("revoking", "8000")
				s.settle(1)
				s.begin()
				s.java("revoke-b").do("start", topic)
				s.settle(2)
			},
		},
	}
}
