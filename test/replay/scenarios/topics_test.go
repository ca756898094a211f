//go:build unix

package scenarios

import (
	"slices"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
)

// topic creates a topic that is replicated to both brokers, and returns its full name.
func (s *reproduction) topic(name string, partitions int) string {
	name = s.group + "-" + name
	_, err := s.Admin().CreateTopic(s.t.Context(), int32(partitions), 2, nil, name)
	require.NoError(s.t, err)
	return name
}

func (s *reproduction) grow(topic string, partitions int) {
	r, err := s.Admin().UpdatePartitions(s.t.Context(), partitions, topic)
	require.NoError(s.t, err)
	require.NoError(s.t, r.Error())
}

// turn reverses the replica order of every partition in the given topics.
func (s *reproduction) turn(topics ...string) {
	described, err := s.Admin().ListTopics(s.t.Context(), topics...)
	s.must(err)
	var req kadm.AlterPartitionAssignmentsReq
	described.EachPartition(func(p kadm.PartitionDetail) {
		r := slices.Clone(p.Replicas)
		slices.Reverse(r)
		req.Assign(p.Topic, p.Partition, r)
	})
	r, err := s.Admin().AlterPartitionAssignments(s.t.Context(), req)
	s.must(err)
	s.must(r.Error())
}

// place creates a topic with a partition on each of the given brokers. configs are key-value pairs.
func (s *reproduction) place(topic string, brokers []int32, configs ...string) string {
	var replicas [][]int32
	for _, broker := range brokers {
		replicas = append(replicas, []int32{broker})
	}
	return s.placeReplicas(topic, replicas, configs...)
}

// placeReplicas is like place, with a list of replicas for each partition.
func (s *reproduction) placeReplicas(topic string, replicas [][]int32, configs ...string) string {
	created := kmsg.CreateTopicsRequestTopic{Topic: topic, NumPartitions: -1, ReplicationFactor: -1}
	for p, brokers := range replicas {
		created.ReplicaAssignment = append(created.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(p), Replicas: brokers})
	}
	for i := 0; i < len(configs); i += 2 {
		created.Configs = append(created.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: configs[i], Value: &configs[i+1]})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, created)
	client := s.client
	response, err := request.RequestWith(s.t.Context(), client)
	s.must(err)
	s.must(kerr.ErrorForCode(response.Topics[0].ErrorCode))
	// kafka-go never gets an assignment if it asks a broker that does not know the topic yet.
	metadata := kmsg.NewPtrMetadataRequest()
	metadata.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	for _, id := range []int{witness, expendable} {
		await.True(s.t, "the brokers know topic "+topic, func() bool {
			known, err := metadata.RequestWith(s.t.Context(), client.Broker(id))
			return err != nil && id == expendable || err == nil && known.Topics[0].ErrorCode == 0
		})
	}
	return topic
}

// input creates a topic on the witness, and returns its full name.
func (s *reproduction) input(name string, partitions int, configs ...string) string {
	return s.place(s.group+"-"+name, slices.Repeat([]int32{witness}, partitions), configs...)
}

// extend adds partitions on the witness to a topic.
func (s *reproduction) extend(topic string, from, to int) {
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{
		Topic: topic, Count: int32(to),
		Assignment: slices.Repeat([]kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: []int32{witness}}}, to-from),
	}}
	response, err := request.RequestWith(s.t.Context(), s.newClient())
	s.must(err)
	s.must(kerr.ErrorForCode(response.Topics[0].ErrorCode))
	time.Sleep(2 * time.Second) // a producer rejects partitions that its metadata lacks
}

func (s *reproduction) createTopic(name string, partitions int32, replicas int16, configs map[string]*string) string {
	_, err := s.Admin().CreateTopic(s.t.Context(), partitions, replicas, configs, name)
	s.must(err)
	return name
}

// topicWithMessages creates a topic for the group, with three messages in each of two partitions.
func (s *reproduction) topicWithMessages(replicas int16, configs map[string]*string) string {
	topic := s.createTopic(s.group, 2, replicas, configs)
	s.must(produce(s.t.Context(), s.newClient(), topic, 3, 3))
	return topic
}
