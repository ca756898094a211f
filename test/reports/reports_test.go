//go:build e2e && unix

package reports

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftside/kraftside/test/realkafka"
)

func all() []report {
	return slices.Concat(slow(), gone(), static(), started(), unread(), changed(), programs())
}

// slow returns the problem reports about members that are too slow to poll, heartbeat or revoke partitions.
func slow() []report {
	// A member processes for 12 s, although max.poll.interval.ms is only about 5 s.
	tooLong := func(join func(s *reproduction, client string) *member) func(*reproduction) {
		return func(s *reproduction) {
			topic := s.topic("orders", 4)
			join(s, "fast").do("start", topic)
			s.settle(1)
			m := join(s, "slow").do("start", topic)
			s.settle(2)
			before, err := s.now()
			s.must(err)
			m.do("busy", "12000")
			s.reach(before.Epoch + 2) // the member leaves and rejoins
			s.settle(2)
		}
	}
	const limit = "max.poll.interval.ms"
	classic := []string{`^slow-\S+ .*(is stable again|has completed)`, `slow \(127\.0\.0\.1\)`, `out of the group for`, `max\.poll\.interval\.ms \(5 s|restarted`, `probably`}
	return []report{
		{
			name: "slow-java", client: "Java consumer, new protocol", play: tooLong(func(s *reproduction, c string) *member { return s.java(c, newProtocol(limit, "5000")...) }),
			asked:    "why does my consumer leave and join all the time? It runs without an error",
			source:   "netdata.cloud/guides/kafka/kafka-consumer-rebalance-storm",
			expected: "slow (127.0.0.1) was out of the group for 7 s: it processed for longer than its max.poll.interval.ms (5 s), or its heartbeats did not arrive (likely)",
			says:     []string{`slow \(127\.0\.0\.1\)`, `out of the group for`, `max\.poll\.interval\.ms \(5 s\)`, `probably`},
			text:     []string{`fix .*max\.poll\.interval\.ms`},
		},
		{
			name: "slow-java-classic", client: "Java consumer, classic protocol", play: tooLong(func(s *reproduction, c string) *member { return s.java(c, limit, "5000") }),
			asked:    "consumer poll timeout has expired; what does it do to the others?",
			source:   "confluentinc/confluent-kafka-dotnet#1220",
			expected: "slow (127.0.0.1) was out of the group for 7 s: it was started again, or processed for longer than its max.poll.interval.ms (5 s) (likely)",
			says:     classic,
		},
		{
			name: "slow-librdkafka", client: "librdkafka, classic protocol",
			play: tooLong(func(s *reproduction, c string) *member {
				return s.librdkafka(c, limit, "6000") // must be at least the session timeout
			}),
			asked:    "Application maximum poll interval exceeded: leaving group",
			source:   "ClickHouse/ClickHouse#4799",
			expected: "slow (127.0.0.1) was out of the group for 6 s: it was started again, or processed for longer than its max.poll.interval.ms (6 s) (likely)",
			says:     []string{`slow \(127\.0\.0\.1\)`, `out of the group for`, `max\.poll\.interval\.ms \(6 s|restarted`, `probably`},
		},
		{
			name: "slow-librdkafka-new", client: "librdkafka, new protocol", play: tooLong(func(s *reproduction, c string) *member { return s.librdkafka(c, newProtocol(limit, "5000")...) }),
			asked:    "a consumer of the new protocol gets and loses its partitions",
			source:   "thomhurst/Dekaf#1693",
			expected: "slow (127.0.0.1) was out of the group for 7 s: it processed for longer than its max.poll.interval.ms (5 s), or its heartbeats did not arrive (likely)",
			says:     []string{`slow \(127\.0\.0\.1\)`, `out of the group for`, `max\.poll\.interval\.ms \(5 s\)`, `probably`},
		},
		{
			name: "storm", client: "Java consumer, classic protocol",
			asked:    "rebalance, a bit of consumption, another rebalance, for hours",
			source:   "netdata.cloud/guides/kafka/kafka-consumer-rebalance-storm",
			expected: "3 members of storm left and came back between 14:02 and 14:03: 6 rebalances: they processed records for longer than their max.poll.interval.ms (5 s), or were started again (likely)",
			says:     []string{`3 members left and rejoined`, `storm rebalanced \d+ times`, `max\.poll\.interval\.ms \(5 s`, `probably`},
			play: func(s *reproduction) {
				topic, members := s.topic("orders", 6), []*member{}
				for i := range 3 {
					members = append(members, s.java(fmt.Sprintf("storm-%d", i), limit, "5000").do("start", topic))
				}
				s.settle(3)
				time.Sleep(4 * time.Second)
				for _, m := range members {
					m.do("busy", "12000")
					time.Sleep(6 * time.Second)
				}
				s.settle(3)
			},
		},
		{
			name: "waits-for-poll", client: "Java consumer, classic protocol",
			asked:    "the group hangs in PreparingRebalance; the new pod gets nothing, and the old one does nothing",
			source:   "confluentinc/confluent-kafka-python#208",
			expected: "waits-for-poll rebalances since 14:02 and stands still: it waits for busy (127.0.0.1), which has until its max.poll.interval.ms (1 min) to poll; new (127.0.0.1) wants to join",
			says:     []string{`(is|has been) rebalancing`, `waiting for busy \(127\.0\.0\.1\)`, `1 min .*max\.poll\.interval\.ms`},
			not:      []string{`is stable again`, `has completed`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				busy := s.java("busy", limit, "60000").do("start", topic)
				joining := s.java("new", limit, "60000")
				s.settle(1)
				busy.do("busy", "55000")
				time.Sleep(time.Second)
				joining.do("start", topic)
				s.awaitRebalancing()
				time.Sleep(12 * time.Second)
			},
		},
		{
			name: "removed-while-joining", client: "Java consumer, classic protocol, static members",
			asked:    "after a new pod came, one consumer has all partitions and the others are idle",
			source:   "confluentinc/parallel-consumer#646",
			expected: "one (127.0.0.1) and two (127.0.0.1) left or were removed, as they did not join again within their max.poll.interval.ms (8 s) (likely)",
			says:     []string{`pod-1 \(127\.0\.0\.1\) and pod-2`, `left|removed`, `probably`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				pod := func(client, instance string) *member {
					return s.java(client, limit, "8000", "group.instance.id", instance, "session.timeout.ms", "25000")
				}
				one, two, three := pod("one", "pod-1").do("start", topic), pod("two", "pod-2").do("start", topic), pod("three", "pod-3")
				s.settle(2)
				one.do("busy", "60000")
				two.do("busy", "60000")
				three.do("start", topic)
				s.settle(1)
			},
		},
		{
			name: "paused", client: "Java consumer, classic protocol",
			asked:    "no error, no restart, and yet a rebalance each night: is it the garbage collector?",
			source:   "fixwikihub.com/articles/kafka-consumer-group-rebalancing-causing-processing-pause",
			expected: "paused-b (127.0.0.1) was out of the group for 9 s: it was started again, or no heartbeat came within its session timeout (6 s) (likely)",
			says:     []string{`paused-b \(127\.0\.0\.1\)`, `out of the group for`, `probably`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("paused-a").do("start", topic)
				b := s.java("paused-b").do("start", topic)
				s.settle(2)
				b.pause(15 * time.Second)
				s.settle(2)
			},
		},
		{
			name: "holds-partitions", client: "Java consumer, new protocol",
			asked:    "the new member waits for its partitions",
			source:   "apache/kafka#19723",
			expected: "holds-partitions stood still for 8 s because holds-b (127.0.0.1) joined, and holds-a (127.0.0.1) took 8 s to give up its partitions",
			says:     []string{`paused for (up to )?(8|9|1\d)(\.\d)? s`, `holds-b \(127\.0\.0\.1\) joined`, `holds-a \(127\.0\.0\.1\)`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("holds-a", newProtocol()...).do("start", topic).do("revoking", "8000")
				s.settle(1)
				s.java("holds-b", newProtocol()...).do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "holds-too-long", client: "Java consumer, new protocol",
			asked:    "a member is fenced although it heartbeats",
			source:   "apache/kafka#19723 (KAFKA-19233)",
			expected: "long-a (127.0.0.1) was out of the group: it did not give up its partitions within its max.poll.interval.ms (5 s) (likely)",
			says:     []string{`long-a \(127\.0\.0\.1\)`, `did not revoke its partitions within max\.poll\.interval\.ms \(5 s\)`, `probably`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				a := s.java("long-a", newProtocol(limit, "5000")...).do("start", topic).do("revoking", "9000")
				s.settle(1)
				before, err := s.now()
				s.must(err)
				s.java("long-b", newProtocol(limit, "5000")...).do("start", topic)
				s.reach(before.Epoch + 1)
				time.Sleep(time.Second) // by now the member has been told to revoke its partitions
				a.do("revoking", "0")   // applies to the next revocation
				s.reach(before.Epoch + 3)
				s.settle(2)
			},
		},
		{
			name: "slow-to-revoke", client: "Java consumer, classic protocol",
			asked:    "each deployment stops all consumers for as long as the slowest needs",
			source:   "fixwikihub.com/articles/kafka-consumer-group-rebalancing-causing-processing-pause",
			expected: "slow-to-revoke stood still for 8 s because revoke-b (127.0.0.1) joined (likely)",
			says:     []string{`paused (\(the longest )?for (at least |up to )?(6|7|8|9|1\d)(\.\d)? s`, `revoke-b \(127\.0\.0\.1\) joined`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("revoke-a").do("start", topic).do("revoking", "8000")
				s.settle(1)
				s.java("revoke-b").do("start", topic)
				s.settle(2)
			},
		},
	}
}

// gone returns the problem reports about members that leave the group, and in some cases rejoin.
func gone() []report {
	killed := func(join func(s *reproduction, client string) *member) func(*reproduction) {
		return func(s *reproduction) {
			topic := s.topic("orders", 4)
			join(s, s.group+"-a").do("start", topic)
			b := join(s, s.group+"-b").do("start", topic)
			s.settle(2)
			b.kill()
			s.settle(1)
		}
	}
	names := func(group string) []string {
		return []string{group + `-b \(127\.0\.0\.1\)`, `left|timed out|removed`, `probably`}
	}
	return []report{
		{
			name: "killed-java", client: "Java consumer, new protocol", play: killed(func(s *reproduction, c string) *member { return s.java(c, newProtocol()...) }),
			asked: "which application left?", source: "SOHU-Co/kafka-node#1429",
			expected: "killed-java-b (127.0.0.1) left or timed out (likely)", says: names("killed-java"),
		},
		{
			name: "killed-java-classic", client: "Java consumer, classic protocol", play: killed(func(s *reproduction, c string) *member { return s.java(c) }),
			asked: "removing member on heartbeat expiration", source: "confluentinc/librdkafka#2722",
			expected: "killed-java-classic-b (127.0.0.1) left or timed out (likely)", says: names("killed-java-classic"),
		},
		{
			name: "killed-librdkafka", client: "librdkafka, classic protocol", play: killed(func(s *reproduction, c string) *member { return s.librdkafka(c) }),
			asked: "one of three consumers was killed", source: "confluentinc/librdkafka#1019",
			expected: "killed-librdkafka-b (127.0.0.1) left or timed out (likely)", says: names("killed-librdkafka"),
		},
		{
			name: "killed-franz-go", client: "franz-go, classic protocol", play: killed(func(s *reproduction, c string) *member { return s.franzGo(c) }),
			asked: "one of two consumers was killed", source: "confluentinc/librdkafka#1019",
			expected: "killed-franz-go-b (127.0.0.1) left or timed out (likely)", says: names("killed-franz-go"),
		},
		{
			name: "deployment", client: "Java consumer, classic protocol",
			asked:    "services are deployed, and the consumers rebalance for minutes",
			source:   "reduction of rebalances by static membership, cosmiclearn.com/kafka/static-membership.php",
			expected: "3 members of deployment restarted between 14:02 and 14:03: 6 rebalances, and that is over",
			says:     []string{`3 members restarted`, `rebalanced \d times`, `has completed|is stable again`},
			text:     []string{`fix .*group\.instance\.id`},
			play: func(s *reproduction) {
				topic, pods := s.topic("orders", 6), []*member{}
				for i := range 3 {
					pods = append(pods, s.java(fmt.Sprintf("pod-%d", i)).do("start", topic))
				}
				s.settle(3)
				for _, p := range pods {
					p.do("stop")
					s.settle(2)
					p.do("start", topic)
					s.settle(3)
				}
			},
		},
		{
			name: "deployment-franz-go", client: "franz-go, classic protocol",
			asked:    "each release of our Go service rebalances the group many times",
			source:   "segmentio/kafka-go#199",
			expected: "3 members of deployment-franz-go restarted between 14:02 and 14:03: 6 rebalances, and that is over",
			says:     []string{`3 members restarted`, `rebalanced \d times`, `has completed|is stable again`},
			text:     []string{`fix .*InstanceID`},
			play: func(s *reproduction) {
				topic, pods := s.topic("orders", 6), []*member{}
				for i := range 3 {
					pods = append(pods, s.franzGo(fmt.Sprintf("go-%d", i)).do("start", topic))
				}
				s.settle(3)
				for _, p := range pods {
					p.do("stop")
					s.settle(2)
					p.do("start", topic)
					s.settle(3)
				}
			},
		},
		{
			name: "crash-loop", client: "Java consumer, new protocol",
			asked:    "the group rebalances every few seconds, for hours",
			source:   "codemia.io, consumer group keeps moving to PreparingRebalance",
			expected: "crashing (127.0.0.1) came and went 3 times between 14:02 and 14:03: 6 rebalances",
			says:     []string{`crashing \(127\.0\.0\.1\)`, `times`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("steady", newProtocol()...).do("start", topic)
				crashing := s.java("crashing", newProtocol()...)
				for range 4 {
					crashing.do("start", topic)
					s.settle(2)
					crashing.do("stop")
					s.settle(1)
				}
			},
		},
		{
			name: "nobody-left", client: "Java consumer, new protocol",
			asked:    "the consumer group is stuck even though there are no consumers",
			source:   "codemia.io, consumer group stuck in rebalancing though there are no consumers",
			expected: "nobody-left has no member since 14:02: last (127.0.0.1) left or timed out (likely)",
			says:     []string{`is now empty`, `last \(127\.0\.0\.1\)`},
			play: func(s *reproduction) {
				m := s.java("last", newProtocol()...).do("start", s.topic("orders", 2))
				s.settle(1)
				m.do("stop")
				s.settle(0)
			},
		},
	}
}

// static returns the problem reports about static membership (group.instance.id).
func static() []report {
	const instance = "group.instance.id"
	return []report{
		{
			name: "one-name-twice", client: "Java consumer, classic protocol",
			asked:    "Static consumer fenced by other consumer with same group.instance.id",
			source:   "confluentinc/librdkafka#3437",
			expected: "processes took the place of static member pod-0 from each other 8 times between 14:02 and 14:03: two of them have group.instance.id=pod-0",
			says:     []string{`pod-0`, `\d times`},
			text:     []string{`group\.instance\.id=pod-0`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				old, other := s.java("old", instance, "pod-0").do("start", topic), s.java("other", instance, "pod-0")
				s.settle(1)
				for range 4 { // the fenced process exits and is restarted
					other.do("start", topic)
					time.Sleep(2 * time.Second)
					old.do("start", topic)
					time.Sleep(2 * time.Second)
				}
			},
		},
		{
			name: "static-too-late", client: "Java consumer, new protocol",
			asked:    "we have group.instance.id, and a restart rebalances nevertheless",
			source:   "apache/kafka#7048",
			expected: "late-0 (127.0.0.1) was out of the group for 8 s: it was started again, and that took longer than the session timeout",
			says:     []string{`late-0 \(127\.0\.0\.1\)`, `out of the group for`},
			text:     []string{`fix .*consumer\.session\.timeout\.ms`}, not: []string{`session timeout of 45 s\b[^(]*$`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				m := s.java("late", newProtocol(instance, "late-0")...).do("start", topic)
				s.java("there", newProtocol(instance, "late-1")...).do("start", topic)
				s.settle(2)
				m.do("stop")
				s.settle(1)
				m.do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "static-too-late-classic", client: "Java consumer, classic protocol",
			asked:    "a static member restarts, and its partitions move",
			source:   "jukemart.com/blog/kstreams-static-membership",
			expected: "slow-0 (127.0.0.1) was out of the group for 8 s: it was started again, and that took longer than its session timeout (6 s)",
			says:     []string{`slow-0 \(127\.0\.0\.1\)`, `out of the group for`},
			text:     []string{`fix .*session\.timeout\.ms`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				m := s.java("slow-pod", instance, "slow-0").do("start", topic)
				s.java("there-pod", instance, "slow-1").do("start", topic)
				s.settle(2)
				m.do("stop")
				s.settle(1)
				m.do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "static-in-time", client: "Java consumer, new protocol",
			asked:    "was that restart seen at all?",
			source:   "lukastymo.com/posts/028-stateful-kafka-stream-processors",
			expected: "static-in-time rebalanced at 14:02 and works again: quick-1 (127.0.0.1) joined; the restart of quick-0 needed none",
			says:     []string{`is stable again`, `quick-1 \(127\.0\.0\.1\) joined|2 members joined`}, not: []string{`restarted`, `out of the group`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				m := s.java("quick", newProtocol(instance, "quick-0")...).do("start", topic)
				s.settle(1)
				s.java("other-quick", newProtocol(instance, "quick-1")...).do("start", topic)
				s.settle(2)
				m.do("stop")
				m.do("start", topic)
				s.settle(2)
			},
		},
	}
}

// started returns the problem reports about members that join a group.
func started() []report {
	const assignor = "partition.assignment.strategy"
	return []report{
		{
			name: "cooperative", client: "Java consumer, classic protocol, cooperative-sticky",
			asked:    "two rebalances for one new member",
			source:   "apache/kafka#12869",
			expected: "cooperative stood still for 1 s at 14:02 because coop-b (127.0.0.1) joined (likely); 2 of 4 partitions were not read",
			says:     []string{`2 of 4 partitions were paused`, `coop-b \(127\.0\.0\.1\) joined`},
			play: func(s *reproduction) {
				topic, sticky := s.topic("orders", 4), "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
				s.java("coop-a", assignor, sticky).do("start", topic)
				s.settle(1)
				s.java("coop-b", assignor, sticky).do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "more-than-partitions", client: "Java consumer, new protocol",
			asked:    "one of my consumers gets no messages",
			source:   "viacheslavchernyshov.github.io, can you have more consumers than partitions",
			expected: "1 member of more-than-partitions has nothing to read: there are 3 members and 2 partitions",
			says:     []string{`1 of 3 members of \S+ is idle`, `only 2 partitions`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 2)
				for i := range 3 {
					s.java(fmt.Sprintf("many-%d", i), newProtocol()...).do("start", topic)
				}
				s.settle(3)
			},
		},
		{
			name: "two-applications", client: "Java consumer, classic protocol",
			asked:    "partitions are revoked each time another service of the company starts",
			source:   "confluentinc/confluent-kafka-dotnet#1945",
			expected: "billing (127.0.0.1) joined (likely); members of two-applications subscribe to different topics: are they one application?",
			says:     []string{`billing \(127\.0\.0\.1\) joined`, `different topics`},
			play: func(s *reproduction) {
				orders, bills := s.topic("orders", 4), s.topic("bills", 4)
				s.java("shipping").do("start", orders)
				s.settle(1)
				s.java("billing").do("start", bills)
				s.settle(2)
			},
		},
		{
			name: "to-the-new-protocol", client: "Java consumer, both protocols",
			asked:    "what happens while we switch group.protocol?",
			source:   "line/decaton#240",
			expected: "2 members of to-the-new-protocol restarted: 4 rebalances",
			says:     []string{`2 members restarted|new protocol|consumer protocol`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				a, b := s.java("proto-a").do("start", topic), s.java("proto-b").do("start", topic)
				s.settle(2)
				for i, old := range []*member{a, b} {
					old.do("stop")
					s.settle(1)
					s.java(fmt.Sprintf("proto-%d", i), newProtocol("client.id", fmt.Sprintf("proto-%c", 'a'+i))...).do("start", topic)
					s.settle(2)
				}
			},
		},
	}
}

// unread returns the problem reports about partitions that are not consumed even though no error occurs.
func unread() []report {
	missing := func(settings func(...string) []string) func(*reproduction) {
		return func(s *reproduction) {
			s.topic("orders", 4)
			s.java(s.group+"-a", settings()...).do("start", s.group+"-ordres")
			s.settle(1)
		}
	}
	says := func(group string) []string { return []string{group + "-ordres does not exist", group + "-orders"} }
	return []report{
		{
			name: "typo", client: "Java consumer, new protocol", play: missing(newProtocol),
			asked: "the group is stable, and no message arrives", source: "confluentinc/librdkafka#2981",
			expected: "typo reads nothing: topic typo-ordres does not exist; there is typo-orders", says: says("typo"),
		},
		{
			name: "typo-classic", client: "Java consumer, classic protocol", play: missing(func(s ...string) []string { return s }),
			asked: "subscribed, joined, and no message", source: "confluentinc/confluent-kafka-python#1293",
			expected: "typo-classic reads nothing: topic typo-classic-ordres does not exist; there is typo-classic-orders", says: says("typo-classic"),
		},
		{
			name: "grown-unseen", client: "Java consumer, classic protocol",
			asked:    "we raised the number of partitions, and the new ones are not read",
			source:   "confluentinc/librdkafka#461, bsm/sarama-cluster#126",
			expected: "nobody reads grown-unseen-orders 4-5 yet: the group's leader looks for new partitions every metadata.max.age.ms (Kafka's default: 5 min)",
			says:     []string{`No member .*is assigned grown-unseen-orders 4-5`},
			text:     []string{`metadata\.max\.age\.ms`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("unseen", "metadata.max.age.ms", "300000").do("start", topic)
				s.settle(1)
				time.Sleep(3 * time.Second)
				s.grow(topic, 6)
				time.Sleep(3 * time.Second)
			},
		},
		{
			name: "deleted-topic", client: "Java consumer, new protocol",
			asked:    "messages stopped, and nobody deployed",
			source:   "IBMStreams/streamsx.kafka#144",
			expected: "topic deleted-topic-orders was deleted, and it does not exist now",
			says:     []string{`topic deleted-topic-orders was deleted`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.java("left-alone", newProtocol()...).do("start", topic)
				s.settle(1)
				_, err := s.Admin().DeleteTopic(s.t.Context(), topic)
				s.must(err)
				time.Sleep(5 * time.Second)
			},
		},
	}
}

// changed returns the problem reports about changes to topics and subscriptions.
func changed() []report {
	grown := func(settings func(...string) []string) func(*reproduction) {
		return func(s *reproduction) {
			topic := s.topic("orders", 4)
			s.java(s.group+"-a", settings()...).do("start", topic)
			s.settle(1)
			s.grow(topic, 6)
			time.Sleep(5 * time.Second)
			s.settle(1)
		}
	}
	classic := func(s ...string) []string { return s }
	return []report{
		{
			name: "grown", client: "Java consumer, new protocol", play: grown(newProtocol),
			asked: "we added partitions: was that the rebalance?", source: "IBMStreams/streamsx.kafka#144",
			expected: "topic grown-orders has 6 partitions, not 4", says: []string{`grown-orders grew from 4 to 6 partitions`}, not: []string{`probably`},
		},
		{
			name: "grown-classic", client: "Java consumer, classic protocol", play: grown(classic),
			asked: "we added partitions: was that the rebalance?", source: "IBMStreams/streamsx.kafka#144",
			expected: "topic grown-classic-orders has 6 partitions, not 4 (likely)", says: []string{`grown-classic-orders grew from 4 to 6 partitions`, `probably`},
		},
		{
			name: "pattern", client: "Java consumer, classic protocol, with a pattern",
			asked:    "somebody created a topic, and all our consumers rebalanced",
			source:   "apache/kafka#5408",
			expected: "topic pattern-returns was created, and matches the pattern of pattern-a (likely)",
			says:     []string{`topic pattern-returns was created`, `probably`},
			play: func(s *reproduction) {
				s.topic("orders", 4)
				s.java("pattern-a").do("match", "pattern-(orders|returns)") // must not match the topics of pattern-new
				s.settle(1)
				s.topic("returns", 4)
				time.Sleep(6 * time.Second)
				s.settle(1)
			},
		},
		{
			name: "pattern-new", client: "Java consumer, new protocol, with a pattern",
			asked:    "somebody created a topic, and our consumers rebalanced",
			source:   "apache/kafka#5408",
			expected: "topic pattern-new-returns was created, and the pattern of matching-a takes it in (likely)",
			says:     []string{`topic pattern-new-returns was created`},
			play: func(s *reproduction) {
				s.topic("orders", 4)
				s.java("matching-a", newProtocol()...).do("match", "pattern-new-.*")
				s.settle(1)
				s.topic("returns", 4)
				time.Sleep(6 * time.Second)
				s.settle(1)
			},
		},
		{
			name: "subscribes-to-more", client: "Java consumer, new protocol",
			asked:    "will subscribing to one more topic disturb the others?",
			source:   "confluentinc/librdkafka#1224",
			expected: "more-a (127.0.0.1) changed the topics that it subscribes to",
			says:     []string{`more-a \(127\.0\.0\.1\) changed its topic subscription`}, not: []string{`probably`},
			play: func(s *reproduction) {
				orders, returns := s.topic("orders", 4), s.topic("returns", 4)
				m := s.java("more-a", newProtocol()...).do("start", orders)
				s.settle(1)
				m.do("subscribe", orders, returns)
				time.Sleep(3 * time.Second)
				s.settle(1)
			},
		},
		{
			name: "asked-for", client: "Java consumer, classic protocol",
			asked:    "nothing changed, and still there was a rebalance",
			source:   "eclipse-hono/hono#3559",
			expected: "a member asked for it: the members and their topics are what they were (likely)",
			says:     []string{`a member requested a rebalance`, `probably`},
			play: func(s *reproduction) {
				m := s.java("asks", "metadata.max.age.ms", "300000").do("start", s.topic("orders", 4))
				s.settle(1)
				m.do("rebalance", "test")
				time.Sleep(3 * time.Second)
				s.settle(1)
			},
		},
		{
			name: "moved-before", client: "Java consumer, new protocol",
			asked:    "partitions were moved all day; what was it this time?",
			source:   "a cluster with a balancer that moves partitions all day",
			expected: "topic moved-before-orders has 13 partitions, not 12",
			says:     []string{`moved-before-orders grew from 12 to 13 partitions`}, not: []string{`unknown`},
			play: func(s *reproduction) {
				orders, returns := s.topic("orders", 12), s.topic("returns", 12)
				s.turn(orders, returns)
				s.java("moved-a", newProtocol()...).do("start", orders, returns)
				s.settle(1)
				s.turn(orders) // reordering replicas does not change their racks
				time.Sleep(3 * time.Second)
				s.grow(orders, 13)
				time.Sleep(3 * time.Second)
				s.settle(1)
			},
		},
	}
}

// programs returns the problem reports about Kafka Connect, Kafka Streams and share groups.
func programs() []report {
	const delay = "scheduled.rebalance.max.delay.ms"
	stateful := func(protocol string) func(*reproduction) {
		return func(s *reproduction) {
			in, out := s.topic("in", 2), s.topic("out", 2)
			s.streams(s.group+"-a", "group.protocol", protocol, "session.timeout.ms", "6000").do("start", string(realkafka.Count), out, in)
			s.settle(1)
			time.Sleep(3 * time.Second)
			s.grow(in, 4)
			if protocol == "classic" {
				s.settle(0)
			}
			time.Sleep(12 * time.Second)
		}
	}
	return []report{
		{
			name: "lost-worker", client: "Kafka Connect, distributed",
			asked:    "a worker died, and its tasks stand still although there are others",
			source:   "apache/kafka#8805, apache/kafka#14647",
			expected: "2 tasks of lost-worker stand still for up to 20 s in case worker-2 (127.0.0.1) comes back (scheduled.rebalance.max.delay.ms)",
			says:     []string{`worker-2 \(127\.0\.0\.1\)`, `tasks were held`, `scheduled\.rebalance\.max\.delay\.ms`},
			text:     []string{`unassigned for \d+(\.\d)? s`},
			not:      []string{`has completed`, `is stable again`},
			play: func(s *reproduction) {
				one := s.worker("worker-1", delay, "20000").do("start")
				s.settle(1)
				two := s.worker("worker-2", delay, "20000").do("start")
				s.settle(2)
				one.do("connector", "tick", "4")
				s.tasks("tick", 4)
				two.kill()
				s.settle(1)
			},
		},
		{
			name: "connector-created", client: "Kafka Connect, distributed",
			asked:    "why do all connectors rebalance when I create one?",
			source:   "apache/kafka#6958",
			expected: "connector tock was created, with 3 tasks (likely)",
			says:     []string{`connector tasks tock-0`, `probably`},
			play: func(s *reproduction) {
				w := s.worker("creator", delay, "20000").do("start")
				s.settle(1)
				w.do("connector", "tick", "2")
				time.Sleep(6 * time.Second)
				w.do("connector", "tock", "3")
				time.Sleep(6 * time.Second)
				s.settle(1)
			},
		},
		{
			name: "worker-joins", client: "Kafka Connect, distributed",
			asked:    "two rebalances for one new worker",
			source:   "apache/kafka#9319",
			expected: "2 tasks of worker-joins stood still for 1 s: joins-2 (127.0.0.1) joined (likely)",
			says:     []string{`tasks were paused|worker-joins rebalanced`, `joins-2 \(127\.0\.0\.1\) joined`},
			play: func(s *reproduction) {
				w := s.worker("joins-1", delay, "20000").do("start")
				s.settle(1)
				w.do("connector", "tick", "4")
				time.Sleep(6 * time.Second)
				s.worker("joins-2", delay, "20000").do("start")
				s.settle(2)
				time.Sleep(6 * time.Second)
			},
		},
		{
			name: "streams-stopped", client: "Kafka Streams, classic protocol",
			asked:    "a stopped instance of a Streams application halts processing for 45 s",
			source:   "thriving.dev/blog/reduce-rebalance-downtime-for-stateless-kafka-streams-apps",
			expected: "stopped-b (127.0.0.1) left or timed out (likely); Kafka Streams does not leave when it is closed, so nobody read its partitions for the session timeout (6 s)",
			says:     []string{`stopped-b`, `left|timed out|removed`, `probably`},
			text:     []string{`session timeout|session\.timeout\.ms`},
			play: func(s *reproduction) {
				in, out := s.topic("in", 4), s.topic("out", 4)
				classic := []string{"group.protocol", "classic", "session.timeout.ms", "6000"}
				s.streams("stopped-a", classic...).do("start", string(realkafka.Pass), out, in)
				s.settle(1)
				b := s.streams("stopped-b", classic...).do("start", string(realkafka.Pass), out, in)
				s.settle(2)
				time.Sleep(5 * time.Second)
				b.do("stop")
				s.settle(1)
			},
		},
		{
			name: "streams-probing", client: "Kafka Streams, classic protocol", play: warmUp,
			asked: "minutes after we added an instance the application rebalances again, and nobody came or went", source: "KIP-441",
			expected: "Kafka Streams looked whether warm-up tasks had caught up (probing.rebalance.interval.ms) (likely)",
			says:     []string{`warm-up`, `probing\.rebalance\.interval\.ms`},
		},
		{
			name: "streams-grown", client: "Kafka Streams, new protocol", play: stateful("streams"),
			asked: "all Streams threads died after we added partitions", source: "gojek/ziggurat#11",
			expected: "streams-grown does not work: its source has 4 partitions now, and its internal topics 2",
			says:     []string{`partitions`, `streams-grown-in|topology|internal topic`}, not: []string{`is stable again`},
		},
		{
			name: "streams-grown-classic", client: "Kafka Streams, classic protocol", play: stateful("classic"),
			asked:    "Existing internal topic has invalid partitions: expected: 4; actual: 2",
			source:   "vdesabou/kafka-docker-playground#99",
			expected: "streams-grown-classic has no member now: streams-grown-classic-a left or timed out; streams-grown-classic-in got partitions, which its internal topics do not have (likely)",
			says:     []string{`is now empty|is not running|left`, `streams-grown-classic-in|internal topic`}, not: []string{`is stable again`},
		},
		{
			name: "share-member", client: "Java share consumer",
			asked:    "does a share group rebalance, too?",
			source:   "KIP-932",
			expected: "share-member rebalanced at 14:02 and works again: shares-b (127.0.0.1) left or timed out (likely)",
			says:     []string{`shares-b \(127\.0\.0\.1\)`, `left|timed out`, `probably`},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				s.sharer("shares-a").do("share", topic)
				b := s.sharer("shares-b").do("share", topic)
				s.settle(2)
				b.do("stop")
				s.settle(1)
			},
		},
		{
			name: "share-typo", client: "Java share consumer",
			asked:    "a share consumer gets nothing",
			source:   "KIP-932",
			expected: "share-typo reads nothing: topic share-typo-ordres does not exist; there is share-typo-orders",
			says:     []string{`share-typo-ordres does not exist`, `share-typo-orders`},
			play: func(s *reproduction) {
				s.topic("orders", 4)
				s.sharer("typist").do("share", s.group+"-ordres")
				s.settle(1)
			},
		},
	}
}

// alone returns the problem reports about broker changes. These affect every group, so they cannot run in parallel.
func alone() []report {
	return []report{{
		name: "racks", client: "Java consumer, new protocol",
		asked:    "the brokers were restarted, and consumers rebalance half an hour later",
		source:   "KIP-1101",
		expected: "broker 2 came back in rack other, and not in rack-2",
		says:     []string{`[Bb]roker 2`, `rack`}, not: []string{`reassigned`},
		play: func(s *reproduction) {
			topic := s.topic("orders", 4)
			s.java("racks-a", newProtocol()...).do("start", topic)
			s.settle(1)
			s.turn(topic) // does not change the replica racks
			s.must(s.StopBroker(2))
			s.must(s.StartBroker(2, realkafka.WithRack("other")))
			time.Sleep(10 * time.Second)
			s.settle(1)
		},
	}}
}
