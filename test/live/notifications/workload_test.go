//go:build e2e && linux

package notifications

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/groupmember"
)

const (
	poisonedTopic = "orders"
	deployedTopic = "carts"
	// The only replica of busyTopic and of idleTopic is on the broker that fails.
	busyTopic = "clicks"
	idleTopic = "audit"
	// The only replica of singleReplicaTopic is on broker 3.
	singleReplicaTopic = "views"

	// poison is the value of a message that blocks its consumer until scenario.cure is closed.
	poison = "poison"

	offsetsPartitions = 12
)

// createTopics creates the topics, including __consumer_offsets, whose replica assignment determines the coordinators.
func (s *scenario) createTopics() {
	ledBy := func(id int32) []int32 { return []int32{id, id%3 + 1, (id+1)%3 + 1} }
	var offsets [][]int32
	for p := range int32(offsetsPartitions) {
		offsets = append(offsets, ledBy(p%3+1))
	}
	for group, id := range coordinators {
		offsets[groups.PartitionFor(group, offsetsPartitions)] = ledBy(id)
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	for name, partitions := range map[string][][]int32{
		kafka.OffsetsTopic: offsets,
		poisonedTopic:      {ledBy(failingBroker)},
		deployedTopic:      {ledBy(1), ledBy(2), ledBy(3)},
		busyTopic:          {{failingBroker}},
		idleTopic:          {{failingBroker}},
		singleReplicaTopic: {{3}},
	} {
		topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
		for p, replicas := range partitions {
			topic.ReplicaAssignment = append(topic.ReplicaAssignment,
				kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(p), Replicas: replicas})
		}
		if name == kafka.OffsetsTopic {
			topic.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: new("compact")}}
		}
		req.Topics = append(req.Topics, topic)
	}
	resp, err := req.RequestWith(await.Context(s.t), s.client)
	require.NoError(s.t, err)
	for _, topic := range resp.Topics {
		require.NoError(s.t, kerr.ErrorForCode(topic.ErrorCode), topic.Topic)
	}
}

func (s *scenario) clientOptions() []kgo.Opt {
	return []kgo.Opt{kgo.SeedBrokers(s.Bootstrap()...), kgo.DisableClientMetrics(), kgo.MetadataMinAge(time.Second)}
}

func (s *scenario) newClient(ctx context.Context) *kgo.Client {
	client, err := kgo.NewClient(append(s.clientOptions(), kgo.WithContext(ctx), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	require.NoError(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

// startProducer writes one message per second to every partition, except in idleTopic.
func (s *scenario) startProducer() {
	ctx := s.t.Context()
	producer := s.newClient(ctx)
	go func() {
		for pause.For(ctx, time.Second) == nil {
			for topic, partitions := range map[string]int32{poisonedTopic: 1, deployedTopic: 3, busyTopic: 1, singleReplicaTopic: 1} {
				for p := range partitions {
					producer.TryProduce(ctx, &kgo.Record{Topic: topic, Partition: p}, nil)
				}
			}
		}
	}()
}

// join starts a group member that commits every message that it has handled. The returned function stops the member
// without letting it leave the group, as SIGKILL would.
//
// Groups whose coordinator may fail must keep the default, the classic protocol. With KIP-848, a franz-go v1.22.3 member
// that has nothing to commit keeps sending heartbeats to the failed broker, and so drops out of its group.
func (s *scenario) join(group, clientID, topic string, options ...kgo.Opt) (kill func()) {
	handle := func(ctx context.Context, client *kgo.Client, r *kgo.Record) {
		if string(r.Value) == poison {
			select {
			case <-s.cure:
			case <-ctx.Done():
				return
			}
		}
		client.MarkCommitRecords(r)
	}
	m := groupmember.ForTest(s.t, handle, slices.Concat(s.clientOptions(), options, []kgo.Opt{
		kgo.ClientID(clientID), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
		kgo.Balancers(kgo.StickyBalancer()), kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second),
	})...)
	s.t.Cleanup(m.Kill) // leaving would wait for a coordinator that may be down
	return m.Kill
}

// awaitMembers waits until a KIP-848 group is stable and has exactly the given clients.
func (s *scenario) awaitMembers(group string, clientIDs ...string) {
	await.Until(s.t, fmt.Sprintf("group %s consists of %s", group, strings.Join(clientIDs, ", ")), func() error {
		time.Sleep(500 * time.Millisecond) // limits the load on the coordinator
		described, err := s.Admin().DescribeConsumerGroups(s.t.Context(), group)
		if err != nil {
			return err
		}
		var members []string
		for _, m := range described[group].Members {
			members = append(members, m.ClientID)
		}
		slices.Sort(members)
		if state := described[group].State; state != "Stable" || !slices.Equal(members, slices.Sorted(slices.Values(clientIDs))) {
			return fmt.Errorf("the group is %s with members %v", state, members)
		}
		return nil
	})
}

func (s *scenario) awaitCommit(group string) {
	await.Until(s.t, "group "+group+" has committed", func() error {
		offsets, err := s.Admin().FetchOffsets(s.t.Context(), group)
		if err == nil && len(offsets) == 0 {
			err = errors.New("the group has no offsets")
		}
		return err
	})
}

// joinIdle creates a classic group with one member that is assigned idleTopic and has no lag. The member's session
// outlasts the test, so it needs no heartbeats. A group without members would not do, because its findings about
// offline partitions are not critical.
func (s *scenario) joinIdle(group string, topicID [16]byte) error {
	ctx, instance := s.t.Context(), new(group+"-0")
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{idleTopic}}
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.InstanceID, join.ProtocolType = group, instance, "consumer"
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = int32((30 * time.Minute).Milliseconds()), 300_000
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}}
	joined, err := join.RequestWith(ctx, s.client)
	if err != nil {
		return err
	}

	assignment := kmsg.ConsumerMemberAssignment{
		Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: idleTopic, Partitions: []int32{0}}},
	}
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.InstanceID, sync.MemberID, sync.Generation = group, instance, joined.MemberID, joined.Generation
	sync.ProtocolType, sync.Protocol = joined.ProtocolType, joined.Protocol
	sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{
		{MemberID: joined.MemberID, MemberAssignment: assignment.AppendTo(nil)},
	}
	synced, err := sync.RequestWith(ctx, s.client)
	if err != nil {
		return err
	}

	commit := kmsg.NewPtrOffsetCommitRequest()
	commit.Group, commit.InstanceID, commit.MemberID, commit.Generation = group, instance, joined.MemberID, joined.Generation
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{
		Topic: idleTopic, TopicID: topicID,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{kmsg.NewOffsetCommitRequestTopicPartition()},
	}}
	committed, err := commit.RequestWith(ctx, s.client)
	if err != nil {
		return err
	}
	return errors.Join(kerr.ErrorForCode(joined.ErrorCode), kerr.ErrorForCode(synced.ErrorCode),
		kerr.ErrorForCode(committed.Topics[0].Partitions[0].ErrorCode))
}
