//go:build unix

package scenarios

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/replay/score"
)

// assignmentFaults returns idle members, and applications that share a group ID.
func assignmentFaults() []scenario {
	eager := kgo.Balancers(kgo.RangeBalancer())
	return []scenario{
		{
			name: "more-than-partitions", batch: "reports", client: "Java consumer, new protocol",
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
			name: "spare-member", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:    "three members share two partitions",
				Causes:   []string{"idleMembers"},
				Symptoms: []string{joined},
			},
			play: func(s *reproduction) {
				s.begin()
				for range 3 {
					s.consume(kgo.ConsumeTopics(steady), eager)
				}
			},
		},
		{
			name: "small-topics", batch: "findings", client: "librdkafka",
			truth: score.Truth{
				Fault:    "the range assignor gives two topics of one partition to the same member",
				Causes:   []string{"unevenAssignment"},
				Symptoms: []string{joined, "neverCommitted"},
			},
			play: func(s *reproduction) {
				topics := []string{s.createTopic(s.group+"-a", 1, 3, nil), s.createTopic(s.group+"-b", 1, 3, nil)}
				s.begin()
				for _, client := range []string{"a", "b"} {
					s.defaultLibrdkafka(client, "classic", "partition.assignment.strategy", "range").do("start", topics[0], topics[1])
				}
			},
		},
		{
			name: "two-applications", batch: "reports", client: "Java consumer, classic protocol",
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
			name: "shared-group-id", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "two applications share a group.id, and the assignor assumes one subscription",
				Causes: []string{"assignedToNonSubscriber", "subscriptionsDiffer"}, Ongoing: true, Pages: true,
				Symptoms: []string{"partitionsUnassigned", "neverCommitted", "offsetResetApplied", joined},
			},
			play: func(s *reproduction) {
				s.begin()
				for _, topic := range []string{steady, bursty} {
					client := s.newClient(kgo.ConsumerGroup(s.group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
						kgo.Balancers(oneSubscription{kgo.RoundRobinBalancer()}))
					s.every(time.Second, func(ctx context.Context) { client.PollFetches(ctx) })
				}
			},
		},
		{
			name: "different-topics", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:    "two applications share a group.id",
				Causes:   []string{"subscriptionsDiffer"},
				Symptoms: []string{joined, followUp},
			},
			play: func(s *reproduction) {
				s.consume(kgo.ConsumeTopics(steady))
				s.begin()
				s.consume(kgo.ConsumeTopics(idle))
			},
		},
		{
			name: "other-topic-joins", batch: "trial", client: "librdkafka", source: "Blizzard/node-rdkafka#1079",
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
			name: "both-assign", batch: "trial", client: "librdkafka", source: "confluentinc/confluent-kafka-python#143",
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
			name: "two-writers", batch: "findings", client: "franz-go",
			truth: score.Truth{
				Fault:  "a fast and a slow job commit to the same partitions",
				Causes: []string{"offsetsOscillate"}, Ongoing: true,
				Symptoms: []string{
					"offsetsRewound", "offsetsSkipped", "commitsWithoutMembers", empty, "fallingBehind", "behind",
					"cause/secondCommitter",
				},
			},
			play: func(s *reproduction) {
				s.begin()
				s.assignJob(5*time.Second, 100)
				s.assignJob(7*time.Second, 4)
			},
		},
	}
}

// oneSubscription is an assignor that assumes that all members have the same subscription, as KafkaJS does.
type oneSubscription struct{ kgo.GroupBalancer }

func (b oneSubscription) MemberBalancer(members []kmsg.JoinGroupResponseMember) (kgo.GroupMemberBalancer, map[string]struct{}, error) {
	members = slices.Clone(members)
	for i := range members {
		members[i].ProtocolMetadata = members[0].ProtocolMetadata
	}
	return b.GroupBalancer.MemberBalancer(members)
}
