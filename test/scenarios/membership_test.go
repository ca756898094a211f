//go:build unix

package scenarios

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

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/realkafka"
	"github.com/kraftside/kraftside/test/score"
)

// membershipWorkloads returns groups whose coordinator, members or assignment are at fault.
func membershipWorkloads() []scenario {
	forever := fmt.Sprint(hangingTimeout.Milliseconds())
	eager := kgo.Balancers(kgo.RangeBalancer())
	return []scenario{
		{
			name: "only-coordinator", client: "franz-go", askDuringRestart: true,
			truth: score.Truth{
				Fault:  "the only replica of the group's __consumer_offsets partition is restarted",
				Causes: []string{"coordinatorUnavailable"}, Ongoing: true, Pages: true,
				Symptoms: []string{"stuck"},
			},
			play: dropCoordinatorReplicas,
		},
		{
			name: "topic-typo", client: "Java consumer",
			truth: score.Truth{
				Fault:  "the subscribed topic is misspelled",
				Causes: []string{"topicMissing"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "idleMembers"},
			},
			play: func(s *reproduction) {
				s.begin()
				s.defaultJava("consumer").do("start", "staedy")
			},
		},
		// The coordinator cannot create the changelog topic, because the cluster has too few brokers.
		{
			name: "no-changelog", client: "Kafka Streams",
			truth: score.Truth{
				Fault:  "the changelog topic needs more replicas than there are brokers",
				Causes: []string{"topologyInvalid"}, Ongoing: true, Pages: true,
				Symptoms: []string{joined, "state/NotReady", "topicMissing", "partitionsUnassigned", "neverCommitted", "idleMembers"},
			},
			play: func(s *reproduction) {
				s.createTopic(s.group+"-by-value-repartition", 2, 3, nil)
				s.begin()
				s.streams(s.group, "replication.factor", "5", "metadata.max.age.ms", "30000").
					do("start", string(realkafka.Count), s.createTopic(s.group+"-out", 1, 3, nil), idle)
			},
		},
		// The group leader does not refresh its metadata until a broker restarts.
		{
			name: "new-partitions", client: "franz-go",
			truth: score.Truth{
				Fault:  "partitions are added, and the group leader does not refresh its metadata",
				Causes: []string{"partitionsUnassigned"}, Ongoing: true, Pages: true,
				Symptoms: []string{"neverCommitted"},
			},
			play: func(s *reproduction) {
				topic := s.topicWithMessages(3, nil)
				s.consume(kgo.ConsumeTopics(topic), kgo.MetadataMaxAge(time.Hour))
				s.awaitCommits(2)
				time.Sleep(15 * time.Second) // let the metadata refreshes that follow a start finish
				s.beginIn(topic, 2, 3)
				s.grow(topic, 4)
				time.Sleep(2 * time.Second) // a producer rejects partitions that its metadata lacks
				s.send(topic, 0, 0, 3, 3)
			},
		},
		{
			name: "shared-group-id", client: "franz-go",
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
			name: "recreated-topic", client: "librdkafka",
			truth: score.Truth{
				Fault:  "the topic is re-created while the member is suspended",
				Causes: []string{"assignedTopicDeleted", "rebalance/metadata/id"}, Ongoing: true, Pages: true,
				Symptoms: []string{"partitionsUnassigned", "topicMissing", "rebalance/metadata/topic", "state/Reconciling", "rebalanceWaiting", "neverCommitted", "offsetsRemoved", "stuck"},
			},
			play: recreateUnderFrozenMember,
		},
		{
			name: "different-topics", client: "franz-go",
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
			name: "never-rejoins", client: "Java consumer",
			truth: score.Truth{
				Fault:  "a hung member does not rejoin during a rebalance",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"never-rejoins"}, Ongoing: true, Pages: true,
				Symptoms: []string{preparing, joined, "stuck"},
			},
			play: func(s *reproduction) {
				m := s.defaultJava("classic", "max.poll.interval.ms", forever).do("start", steady)
				s.awaitCommits(2)
				s.begin()
				m.do("busy", forever)
				time.Sleep(time.Second)
				s.defaultLibrdkafka("b", "classic").do("start", steady)
			},
		},
		{
			name: "never-revokes", client: "Java consumer",
			truth: score.Truth{
				Fault:  "a member hangs while it revokes a partition",
				Causes: []string{"rebalanceWaiting"}, Clients: []string{"never-revokes"}, Ongoing: true, Pages: true,
				Symptoms: []string{"state/Reconciling", joined, "stuck"},
			},
			play: func(s *reproduction) {
				m := s.defaultJava("consumer", "max.poll.interval.ms", forever).do("start", steady)
				s.awaitCommits(2)
				s.begin()
				m.do("revoking", forever)
				s.defaultLibrdkafka("b", "consumer").do("start", steady)
			},
		},
		// Two processes fence each other, and each is restarted.
		{
			name: "same-instance", client: "franz-go",
			truth: score.Truth{
				Fault:  "two processes have the same group.instance.id",
				Causes: []string{"instanceIdConflict"}, Ongoing: true,
				Symptoms: []string{restart, joined, left, "rebalance/classicRebalance", "rebalanceStorm"},
			},
			play: func(s *reproduction) {
				opts := []kgo.Opt{kgo.ConsumeTopics(idle), kgo.InstanceID("pod-0"), eager}
				running := s.consume(opts...)
				s.awaitCommits(2)
				s.begin()
				s.every(10*time.Second, func(ctx context.Context) {
					fenced := running
					running = s.consume(opts...)
					_ = pause.For(ctx, 5*time.Second) // it is closed even if the test has ended
					fenced.Close()
				})
			},
		},
		{
			name: "flapping", client: "franz-go",
			truth: score.Truth{
				Fault:  "a member joins and leaves every 20 s",
				Causes: []string{restart, "rebalanceStorm"}, Ongoing: true,
				Symptoms: []string{joined, left, preparing, "rebalanceWaiting", "offsetsRewound"},
			},
			play: func(s *reproduction) {
				s.consume(kgo.ConsumeTopics(steady), eager)
				s.awaitCommits(2)
				s.begin()
				s.every(20*time.Second, func(ctx context.Context) {
					// A new coordinator restores a member whose departure has not completed a rebalance, and waits for its
					// session to expire. That wait must end within recoveryTime.
					defer s.consume(kgo.ConsumeTopics(steady), eager, kgo.SessionTimeout(10*time.Second)).Close()
					_ = pause.For(ctx, 12*time.Second) // it is closed even if the test has ended
				})
			},
		},
		// A handler regularly takes longer than max.poll.interval.ms, and the member makes progress in between.
		{
			name: "long-batches", client: "Java consumer",
			truth: score.Truth{
				Fault:  "the member exceeds max.poll.interval.ms every 45 s",
				Causes: []string{pollTimeout, "memberTimeouts"}, Clients: []string{"long-batches"}, Ongoing: true,
				Symptoms: []string{"rebalanceStorm", left, timedOut, joined, restart, empty, "noConsumers", "stuck", "offsetsRewound"},
			},
			play: func(s *reproduction) {
				m := s.defaultJava("consumer", "max.poll.interval.ms", "10000").do("start", steady)
				s.awaitCommits(2)
				s.begin()
				s.every(45*time.Second, func(context.Context) { m.do("busy", "20000") })
			},
		},
		{
			name: "small-topics", client: "librdkafka",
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
			name: "spare-member", client: "franz-go",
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
	}
}

// dropCoordinatorReplicas leaves the group's partition of __consumer_offsets with one replica.
func dropCoordinatorReplicas(s *reproduction) {
	s.consume(kgo.ConsumeTopics(steady))
	s.settle(1)
	var req kadm.AlterPartitionAssignmentsReq
	req.Assign(kafka.OffsetsTopic, groups.PartitionFor(s.group, offsetsPartitions), []int32{witness})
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
	s.begin()
	s.must(m.Signal(syscall.SIGSTOP))
	time.Sleep(time.Second)
	_, err = s.Admin().DeleteTopic(s.t.Context(), topic)
	s.must(err)
	await.Until(s.t, "the topic is re-created", func() error {
		_, err := s.Admin().CreateTopic(s.t.Context(), 2, 3, nil, topic)
		return err
	})
	time.Sleep(2 * time.Second) // until every broker knows the new topic
	s.send(topic, 3, 3)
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
