package simcluster

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// respondAboutGroups returns the response of a group coordinator, or nil if req is not meant for one.
func (b *broker) respondAboutGroups(req kmsg.Request) kmsg.Response {
	switch q := req.(type) {
	case *kmsg.ListGroupsRequest:
		resp := new(kmsg.ListGroupsResponse)
		for _, id := range b.names[Subject{API: kmsg.ListGroups, Broker: anyBroker}] {
			g, exists := get[kmsg.ListGroupsResponseGroup](b, kmsg.ListGroups, id)
			isSelected := matches(q.StatesFilter, g.GroupState) && matches(q.TypesFilter, g.GroupType)
			if exists && isSelected && b.coordinates(id) {
				resp.Groups = append(resp.Groups, g)
			}
		}
		return resp
	case *kmsg.DescribeGroupsRequest:
		return &kmsg.DescribeGroupsResponse{Groups: eachGroup(b, kmsg.DescribeGroups, q.Groups, func(id string) kmsg.DescribeGroupsResponseGroup {
			return kmsg.DescribeGroupsResponseGroup{Group: id, ErrorCode: b.absence(id)}
		})}
	case *kmsg.ConsumerGroupDescribeRequest:
		return &kmsg.ConsumerGroupDescribeResponse{Groups: eachGroup(b, kmsg.ConsumerGroupDescribe, q.Groups,
			func(id string) kmsg.ConsumerGroupDescribeResponseGroup {
				return kmsg.ConsumerGroupDescribeResponseGroup{Group: id, ErrorCode: b.absence(id)}
			})}
	case *kmsg.ShareGroupDescribeRequest:
		return &kmsg.ShareGroupDescribeResponse{Groups: eachGroup(b, kmsg.ShareGroupDescribe, q.GroupIDs,
			func(id string) kmsg.ShareGroupDescribeResponseGroup {
				return kmsg.ShareGroupDescribeResponseGroup{GroupID: id, ErrorCode: b.absence(id)}
			})}
	case *kmsg.StreamsGroupDescribeRequest:
		return &kmsg.StreamsGroupDescribeResponse{Groups: eachGroup(b, kmsg.StreamsGroupDescribe, q.Groups,
			func(id string) kmsg.StreamsGroupDescribeResponseGroup {
				return kmsg.StreamsGroupDescribeResponseGroup{Group: id, ErrorCode: b.absence(id)}
			})}
	case *kmsg.DescribeShareGroupOffsetsRequest:
		var ids []string
		for _, g := range q.Groups {
			ids = append(ids, g.GroupID)
		}
		return &kmsg.DescribeShareGroupOffsetsResponse{Groups: eachGroup(b, kmsg.DescribeShareGroupOffsets, ids,
			func(id string) kmsg.DescribeShareGroupOffsetsResponseGroup {
				return kmsg.DescribeShareGroupOffsetsResponseGroup{GroupID: id, ErrorCode: b.absence(id)}
			})}
	case *kmsg.OffsetFetchRequest:
		resp := new(kmsg.OffsetFetchResponse)
		for _, g := range q.Groups {
			resp.Groups = append(resp.Groups, b.committed(&g))
		}
		return resp
	}
	return nil
}

func (b *broker) coordinates(group string) bool {
	topic, _ := get[kmsg.MetadataResponseTopic](b.first(), kmsg.Metadata, kafka.OffsetsTopic)
	count := int32(len(topic.Partitions))
	return count > 0 && b.leads(kafka.OffsetsTopic, groups.PartitionFor(group, count))
}

// eachGroup is like each for the groups that the broker coordinates, and returns what absent does for the others.
func eachGroup[T any](b *broker, api kmsg.Key, ids []string, absent func(id string) T) []T {
	values := each(b, api, ids, absent)
	for i, id := range ids {
		if !b.coordinates(id) {
			values[i] = absent(id)
		}
	}
	return values
}

// absence returns the error code for a group that the broker does not describe.
func (b *broker) absence(group string) int16 {
	if b.coordinates(group) {
		return kerr.GroupIDNotFound.Code
	}
	return kerr.NotCoordinator.Code
}

func (b *broker) committed(asked *kmsg.OffsetFetchRequestGroup) kmsg.OffsetFetchResponseGroup {
	if !b.coordinates(asked.Group) {
		return kmsg.OffsetFetchResponseGroup{Group: asked.Group, ErrorCode: kerr.NotCoordinator.Code}
	}
	g, _ := get[kmsg.OffsetFetchResponseGroup](b, kmsg.OffsetFetch, asked.Group)
	if g.Group = asked.Group; asked.Topics == nil {
		return g
	}
	offset := func(topic string, partition int32) kmsg.OffsetFetchResponseGroupTopicPartition {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				if t.Topic == topic && p.Partition == partition {
					return p
				}
			}
		}
		return kmsg.OffsetFetchResponseGroupTopicPartition{Partition: partition, Offset: -1, LeaderEpoch: -1}
	}
	var topics []kmsg.OffsetFetchResponseGroupTopic
	for _, t := range asked.Topics {
		topic := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic}
		for _, partition := range t.Partitions {
			topic.Partitions = append(topic.Partitions, offset(t.Topic, partition))
		}
		topics = append(topics, topic)
	}
	g.Topics = topics
	return g
}
