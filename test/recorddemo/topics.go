//go:build unix

package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/test/realkafka"
)

const offsetsPartitions = 4

// topic is a topic name and its replica assignment, with the preferred leader of each partition first.
type topic struct {
	name     string
	replicas [][]int32
}

// createTopic creates a topic with an explicit replica assignment, which kadm does not support.
func (r *runner) createTopic(ctx context.Context, t topic) error {
	rt := kmsg.NewCreateTopicsRequestTopic()
	rt.Topic, rt.NumPartitions, rt.ReplicationFactor = t.name, -1, -1
	for i, replicas := range t.replicas {
		a := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
		a.Partition, a.Replicas = int32(i), replicas
		rt.ReplicaAssignment = append(rt.ReplicaAssignment, a)
	}
	if t.name == kafka.OffsetsTopic {
		// These are the configs that a broker sets when it auto-creates the topic for the first group.
		for name, value := range map[string]string{"cleanup.policy": "compact", "compression.type": "producer", "segment.bytes": "104857600"} {
			c := kmsg.NewCreateTopicsRequestTopicConfig()
			c.Name, c.Value = name, kmsg.StringPtr(value)
			rt.Configs = append(rt.Configs, c)
		}
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, rt)
	resp, err := req.RequestWith(ctx, r.client)
	if err != nil {
		return fmt.Errorf("create topic %s: %w", t.name, err)
	}
	if err := kerr.ErrorForCode(resp.Topics[0].ErrorCode); err != nil {
		return fmt.Errorf("create topic %s: %w", t.name, err)
	}
	return nil
}

// awaitTopics waits until every broker knows the topics, and then a little longer, because the group coordinator learns
// of them last. A member that joined earlier would get a hash computed without them.
func (r *runner) awaitTopics(ctx context.Context, names ...string) error {
	for _, id := range r.cluster.BrokerIDs() {
		broker, err := kgo.NewClient(kgo.SeedBrokers(r.cluster.Address(id)))
		if err != nil {
			return err
		}
		defer broker.Close()
		req := kmsg.NewPtrMetadataRequest()
		for _, name := range names {
			t := kmsg.NewMetadataRequestTopic()
			t.Topic = kmsg.StringPtr(name)
			req.Topics = append(req.Topics, t)
		}
		if err := r.poll(ctx, fmt.Sprintf("broker %d to know the topics", id), func() bool {
			resp, err := broker.SeedBrokers()[0].Request(ctx, req)
			return err == nil && !slices.ContainsFunc(resp.(*kmsg.MetadataResponse).Topics, func(t kmsg.MetadataResponseTopic) bool { return t.ErrorCode != 0 })
		}); err != nil {
			return err
		}
	}
	return pause.For(ctx, quiet)
}

// createPartition adds one partition to a topic, bringing the total to count.
func (r *runner) createPartition(ctx context.Context, name string, count int32, replicas []int32) error {
	a := kmsg.NewCreatePartitionsRequestTopicAssignment()
	a.Replicas = replicas
	rt := kmsg.NewCreatePartitionsRequestTopic()
	rt.Topic, rt.Count, rt.Assignment = name, count, append(rt.Assignment, a)
	req := kmsg.NewPtrCreatePartitionsRequest()
	req.Topics = append(req.Topics, rt)
	resp, err := req.RequestWith(ctx, r.client)
	if err != nil {
		return fmt.Errorf("add a partition to %s: %w", name, err)
	}
	if err := kerr.ErrorForCode(resp.Topics[0].ErrorCode); err != nil {
		return fmt.Errorf("add a partition to %s: %w", name, err)
	}
	return nil
}

func (r *runner) deleteTopic(ctx context.Context, name string) error {
	deleted, err := kadm.NewClient(r.client).DeleteTopic(ctx, name)
	if err == nil {
		err = deleted.Err
	}
	return err
}

// electPreferred runs a preferred leader election for the topics.
func (r *runner) electPreferred(ctx context.Context, topics ...string) error {
	admin := kadm.NewClient(r.client)
	details, err := admin.ListTopics(ctx, topics...)
	if err != nil {
		return err
	}
	var partitions kadm.TopicsSet
	for _, t := range details {
		for _, p := range t.Partitions {
			if p.Leader != p.Replicas[0] {
				partitions.Add(t.Topic, p.Partition)
			}
		}
	}
	results, err := admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, partitions)
	if err != nil {
		return err
	}
	for topic, partitions := range results {
		for partition, result := range partitions {
			if result.Err != nil {
				return fmt.Errorf("elect the leader of %s-%d: %w", topic, partition, result.Err)
			}
		}
	}
	return nil
}

// restart restarts a broker with a controlled shutdown.
func (r *runner) restart(id int32, options ...realkafka.StartOption) error {
	if err := r.cluster.StopBroker(id); err != nil {
		return err
	}
	return r.cluster.StartBroker(id, options...)
}
