// Package topicadmin creates topics with a given replica assignment on real Kafka, and moves their replicas. Every
// assignment lists the replicas of each partition, in partition order.
package topicadmin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Create creates a topic with the given min.insync.replicas.
func Create(ctx context.Context, client kmsg.Requestor, topic string, minISR int, assignment [][]int32) error {
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic, one.NumPartitions, one.ReplicationFactor = topic, -1, -1
	one.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: new(strconv.Itoa(minISR))}}
	for partition, replicas := range assignment {
		one.ReplicaAssignment = append(one.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(partition), Replicas: replicas})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, one)
	response, err := request.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("create topic %s with replicas %v: %w", topic, assignment, err)
	}
	return nil
}

// Describe returns a topic's partitions in order, bypassing the client's cache. It returns nil if the request fails, or
// takes more than 2 s.
func Describe(client kmsg.Requestor, topic string) []kmsg.MetadataResponseTopicPartition {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	response, err := request.RequestWith(ctx, client)
	if err != nil || len(response.Topics) != 1 {
		return nil
	}
	partitions := response.Topics[0].Partitions
	slices.SortFunc(partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
	return partitions
}

// Reassign starts a reassignment.
func Reassign(ctx context.Context, admin *kadm.Client, topic string, targets [][]int32) error {
	var request kadm.AlterPartitionAssignmentsReq
	for partition, replicas := range targets {
		request.Assign(topic, int32(partition), replicas)
	}
	response, err := admin.AlterPartitionAssignments(ctx, request)
	return errors.Join(err, response.Error())
}

// IsReassigned reports whether a topic's reassignment is complete. Matching replicas do not show that, because Kafka lists
// a new replica as soon as it starts copying.
func IsReassigned(client kmsg.Requestor, topic string, targets [][]int32) bool {
	return slices.EqualFunc(Describe(client, topic), targets, func(p kmsg.MetadataResponseTopicPartition, replicas []int32) bool {
		return slices.Equal(p.Replicas, replicas) && len(p.ISR) == len(replicas)
	})
}
