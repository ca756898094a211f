//go:build e2e && unix

package reports

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/realkafka"
)

// membershipWorkloads returns groups whose coordinator, members or assignment are at fault.
func membershipWorkloads() []workload {
	forever := fmt.Sprint(hangingTimeout.Milliseconds())
	eager := kgo.Balancers(kgo.RangeBalancer())
	return []workload{
		{name: "one-coordinator", start: dropCoordinatorReplicas},
		{name: "topic-typo", start: func(s *reproduction) { s.defaultJava("consumer").do("start", "staedy") }},
		// The coordinator cannot create the changelog topic, because the cluster has too few brokers.
		{name: "no-changelog", start: func(s *reproduction) {
			s.createTopic(s.group+"-by-value-repartition", 2, 3, nil)
			s.streams(s.group, "replication.factor", "5", "metadata.max.age.ms", "30000").
				do("start", string(realkafka.Count), s.createTopic(s.group+"-out", 1, 3, nil), idle)
		}},
		// The group leader does not refresh its metadata until a broker restarts.
		{name: "new-partitions", start: func(s *reproduction) {
			topic := s.topicWithMessages(3, nil)
			s.consume(kgo.ConsumeTopics(topic), kgo.MetadataMaxAge(time.Hour))
			s.awaitCommits(2)
			time.Sleep(15 * time.Second) // let the metadata refreshes that follow a start finish
			s.grow(topic, 4)
		}},
		{name: "shared-group-id", start: func(s *reproduction) {
			for _, topic := range []string{steady, bursty} {
				client := s.newClient(kgo.ConsumerGroup(s.group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
					kgo.Balancers(oneSubscription{kgo.RoundRobinBalancer()}))
				s.every(time.Second, func(ctx context.Context) { client.PollFetches(ctx) })
			}
		}},
		{name: "recreated-topic", start: recreateUnderFrozenMember},
		{name: "two-applications", start: func(s *reproduction) {
			s.consume(kgo.ConsumeTopics(steady))
			s.consume(kgo.ConsumeTopics(idle))
		}},
		{name: "never-rejoins", start: func(s *reproduction) {
			m := s.defaultJava("classic", "max.poll.interval.ms", forever).do("start", idle)
			s.awaitCommits(2)
			m.do("busy", forever)
			time.Sleep(time.Second)
			s.defaultLibrdkafka("b", "classic").do("start", idle)
		}},
		{name: "never-revokes", start: func(s *reproduction) {
			m := s.defaultJava("consumer", "max.poll.interval.ms", forever).do("start", idle)
			s.awaitCommits(2)
			m.do("revoking", forever)
			s.defaultLibrdkafka("b", "consumer").do("start", idle)
		}},
		// Two processes fence each other, and each is restarted.
		{name: "same-instance", start: func(s *reproduction) {
			opts := []kgo.Opt{kgo.ConsumeTopics(idle), kgo.InstanceID("pod-0"), eager}
			running := s.consume(opts...)
			s.awaitCommits(2)
			s.every(10*time.Second, func(ctx context.Context) {
				fenced := running
				running = s.consume(opts...)
				_ = pause.For(ctx, 5*time.Second) // it is closed even if the test has ended
				fenced.Close()
			})
		}},
		{name: "flapping", start: func(s *reproduction) {
			s.consume(kgo.ConsumeTopics(steady), eager)
			s.awaitCommits(2)
			s.every(20*time.Second, func(ctx context.Context) {
				// A new coordinator restores a member whose departure has not completed a rebalance, and waits for its
				// session to expire. That wait must end within expect.RecoveryTime.
				defer s.consume(kgo.ConsumeTopics(steady), eager, kgo.SessionTimeout(10*time.Second)).Close()
				_ = pause.For(ctx, 12*time.Second) // it is closed even if the test has ended
			})
		}},
		// A handler regularly takes longer than max.poll.interval.ms, and the member makes progress in between.
		{name: "long-batches", start: func(s *reproduction) {
			m := s.defaultJava("consumer", "max.poll.interval.ms", "10000").do("start", steady)
			s.awaitCommits(2)
			s.every(45*time.Second, func(context.Context) { m.do("busy", "20000") })
		}},
		{name: "small-topics", start: func(s *reproduction) {
			topics := []string{s.createTopic(s.group+"-a", 1, 3, nil), s.createTopic(s.group+"-b", 1, 3, nil)}
			for _, client := range []string{"a", "b"} {
				s.defaultLibrdkafka(client, "classic", "partition.assignment.strategy", "range").do("start", topics[0], topics[1])
			}
		}},
		{name: "spare-member", start: func(s *reproduction) {
			for range 3 {
				s.consume(kgo.ConsumeTopics(steady), eager)
			}
		}},
	}
}

// dropCoordinatorReplicas leaves the group's partition of __consumer_offsets with one replica.
func dropCoordinatorReplicas(s *reproduction) {
	s.consume(kgo.ConsumeTopics(steady))
	s.settle(1)
	g, err := s.now()
	s.must(err)
	var req kadm.AlterPartitionAssignmentsReq
	req.Assign(kafka.OffsetsTopic, g.OffsetsPartition, []int32{witness})
	altered, err := s.Admin().AlterPartitionAssignments(s.t.Context(), req)
	s.must(errors.Join(err, altered.Error()))
}

// recreateUnderFrozenMember re-creates the topic of a KIP-848 member that is suspended, and has a session timeout long
// enough to keep its assignment.
func recreateUnderFrozenMember(s *reproduction) {
	config := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	config.Name, config.Value = "consumer.session.timeout.ms", new(fmt.Sprint(hangingTimeout.Milliseconds()))
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: s.group,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{config},
	}}
	resp, err := req.RequestWith(s.t.Context(), s.newClient())
	s.must(err)
	s.must(kerr.ErrorForCode(resp.Resources[0].ErrorCode))

	topic := s.topicWithMessages(3, nil)
	m := s.defaultLibrdkafka("a", "consumer").do("start", topic)
	s.awaitCommits(2)
	s.must(m.Signal(syscall.SIGSTOP))
	time.Sleep(time.Second)
	_, err = s.Admin().DeleteTopic(s.t.Context(), topic)
	s.must(err)
	await.Until(s.t, "the topic is re-created", func() error {
		_, err := s.Admin().CreateTopic(s.t.Context(), 2, 3, nil, topic)
		return err
	})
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
