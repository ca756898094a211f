package simcluster

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/kafka"
)

// respondAboutGroups returns the response of a group coordinator, or nil if req is not meant for one.
func (b *broker) respondAboutGroups(req kmsg.Request) kmsg.Response {
	switch q := req.(type) {
	case *kmsg.ListGroupsRequest:
		resp := remainder[kmsg.ListGroupsResponse](b, kmsg.ListGroups)
		resp.Groups = slices.DeleteFunc(all[kmsg.ListGroupsResponseGroup](b, kmsg.ListGroups), func(g kmsg.ListGroupsResponseGroup) bool {
			return !matches(q.StatesFilter, g.GroupState) || !matches(q.TypesFilter, g.GroupType)
		})
		return resp
	case *kmsg.DescribeGroupsRequest:
		return &kmsg.DescribeGroupsResponse{Groups: each(b, kmsg.DescribeGroups, q.Groups, func(id string) kmsg.DescribeGroupsResponseGroup {
			return kmsg.DescribeGroupsResponseGroup{Group: id, ErrorCode: b.absence(id)}
		})}
	case *kmsg.ConsumerGroupDescribeRequest:
		return &kmsg.ConsumerGroupDescribeResponse{Groups: each(b, kmsg.ConsumerGroupDescribe, q.Groups,
			func(id string) kmsg.ConsumerGroupDescribeResponseGroup {
				return kmsg.ConsumerGroupDescribeResponseGroup{Group: id, ErrorCode: b.absence(id)}
			})}
	case *kmsg.ShareGroupDescribeRequest:
		return &kmsg.ShareGroupDescribeResponse{Groups: each(b, kmsg.ShareGroupDescribe, q.GroupIDs,
			func(id string) kmsg.ShareGroupDescribeResponseGroup {
				return kmsg.ShareGroupDescribeResponseGroup{GroupID: id, ErrorCode: b.absence(id)}
			})}
	case *kmsg.StreamsGroupDescribeRequest:
		return &kmsg.StreamsGroupDescribeResponse{Groups: each(b, kmsg.StreamsGroupDescribe, q.Groups,
			func(id string) kmsg.StreamsGroupDescribeResponseGroup {
				return kmsg.StreamsGroupDescribeResponseGroup{Group: id, ErrorCode: b.absence(id)}
			})}
	case *kmsg.DescribeShareGroupOffsetsRequest:
		var ids []string
		for _, g := range q.Groups {
			ids = append(ids, g.GroupID)
		}
		return &kmsg.DescribeShareGroupOffsetsResponse{Groups: each(b, kmsg.DescribeShareGroupOffsets, ids,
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

// absence returns the error code for a group that the broker did not describe.
func (b *broker) absence(group string) int16 {
	topic, _ := get[kmsg.MetadataResponseTopic](b, kmsg.Metadata, kafka.OffsetsTopic)
	if count := int32(len(topic.Partitions)); count == 0 || topic.Partitions[groups.PartitionFor(group, count)].Leader != b.id {
		return kerr.NotCoordinator.Code
	}
	if code := remainder[kmsg.ListGroupsResponse](b, kmsg.ListGroups).ErrorCode; code != 0 {
		return code
	}
	return kerr.GroupIDNotFound.Code
}

func (b *broker) committed(asked *kmsg.OffsetFetchRequestGroup) kmsg.OffsetFetchResponseGroup {
	g, exists := get[kmsg.OffsetFetchResponseGroup](b, kmsg.OffsetFetch, asked.Group)
	if code := b.absence(asked.Group); !exists && code != kerr.GroupIDNotFound.Code {
		g.ErrorCode = code
	}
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
