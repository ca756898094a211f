//go:build unix

package scenarios

import (
	"fmt"

	"github.com/kraftside/kraftside/test/score"
)

// started returns the problem reports about members that join a group.
func started() []scenario {
	const assignor = "partition.assignment.strategy"
	return []scenario{
		{
			name: "cooperative", client: "Java consumer, classic protocol, cooperative-sticky",
			asked:  "two rebalances for one new member",
			source: "apache/kafka#12869",
			truth: score.Truth{
				Fault:  "a member joins",
				Causes: []string{joined}, Clients: []string{"coop-b"},
				Symptoms: []string{followUp},
			},
			play: func(s *reproduction) {
				topic, sticky := s.topic("orders", 4), "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
				s.java("coop-a", assignor, sticky).do("start", topic)
				s.settle(1)
				s.begin()
				s.java("coop-b", assignor, sticky).do("start", topic)
				s.settle(2)
			},
		},
		{
			name: "more-than-partitions", client: "Java consumer, new protocol",
			asked:  "one of my consumers gets no messages",
			source: "viacheslavchernyshov.github.io, can you have more consumers than partitions",
			truth: score.Truth{
				Fault:    "three members share two partitions",
				Causes:   []string{"idleMembers"},
				Symptoms: []string{joined},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 2)
				s.begin()
				for i := range 3 {
					s.java(fmt.Sprintf("many-%d", i), newProtocol()...).do("start", topic)
				}
				s.settle(3)
			},
		},
		{
			name: "two-applications", client: "Java consumer, classic protocol",
			asked:  "partitions are revoked each time another service of the company starts",
			source: "confluentinc/confluent-kafka-dotnet#1945",
			truth: score.Truth{
				Fault:  "a second application joins with the same group.id",
				Causes: []string{"subscriptionsDiffer"}, Clients: []string{"billing"},
				Symptoms: []string{joined},
			},
			play: func(s *reproduction) {
				orders, bills := s.topic("orders", 4), s.topic("bills", 4)
				s.java("shipping").do("start", orders)
				s.settle(1)
				s.begin()
				s.java("billing").do("start", bills)
				s.settle(2)
			},
		},
		{
			name: "to-the-new-protocol", client: "Java consumer, both protocols",
			asked:  "what happens while we switch group.protocol?",
			source: "line/decaton#240",
			truth: score.Truth{
				Fault:    "the members are restarted with group.protocol=consumer",
				Causes:   []string{"rebalance/groupConverted", restart},
				Symptoms: []string{joined, left},
			},
			play: func(s *reproduction) {
				topic := s.topic("orders", 4)
				a, b := s.java("proto-a").do("start", topic), s.java("proto-b").do("start", topic)
				s.settle(2)
				s.begin()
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
