package grouppoll

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/requests/inflight"
)

// Preview is what one round trip to its coordinator shows of a classic or consumer group.
type Preview struct {
	State   string
	Members int
	// Assigned is the number of partitions that the members own.
	Assigned int
	// Committed holds the offsets, without the topics that the members do not subscribe to.
	Committed map[lag.Partition]int64
}

// PreviewOf returns nil unless the broker coordinates the group, and describes it.
func PreviewOf(ctx context.Context, broker *kgo.Broker, id string) *Preview {
	var g Preview
	var topics []string
	var requests inflight.Set[kmsg.Key]
	requests.Start(kmsg.DescribeGroups, func() func() {
		resp, err := send[*kmsg.DescribeGroupsResponse](ctx, broker, &kmsg.DescribeGroupsRequest{Groups: []string{id}})
		return func() {
			if err != nil || len(resp.Groups) == 0 || stateError(resp.Groups[0].ErrorCode, resp.Groups[0].State) != nil {
				return
			}
			g.State, g.Members = resp.Groups[0].State, len(resp.Groups[0].Members)
			for _, m := range resp.Groups[0].Members {
				var s record.ConsumerProtocolSubscription
				if _, err := s.Parse(m.ProtocolMetadata); err == nil {
					topics = append(topics, s.Topics...)
				}
				var a kmsg.ConsumerMemberAssignment
				_ = a.ReadFrom(m.MemberAssignment) // it is empty during a rebalance
				for _, t := range a.Topics {
					g.Assigned += len(t.Partitions)
				}
			}
		}
	})
	requests.Start(kmsg.ConsumerGroupDescribe, func() func() {
		resp, err := send[*kmsg.ConsumerGroupDescribeResponse](ctx, broker, &kmsg.ConsumerGroupDescribeRequest{Groups: []string{id}})
		return func() {
			if err != nil || len(resp.Groups) == 0 || stateError(resp.Groups[0].ErrorCode, resp.Groups[0].State) != nil {
				return
			}
			g.State, g.Members = resp.Groups[0].State, len(resp.Groups[0].Members)
			for _, m := range resp.Groups[0].Members {
				topics = append(topics, m.SubscribedTopics...)
				for _, t := range m.TargetAssignment.TopicPartitions { // the matches of a regular expression
					topics, g.Assigned = append(topics, t.Topic), g.Assigned+len(t.Partitions)
				}
			}
		}
	})
	fetched, c := &result{id: id}, coordinator{broker}
	err := c.fetchOffsets(ctx, map[string]*result{id: fetched}, func(string) []topicPartition { return nil })
	if requests.Finish(); g.State == "" || err != nil || fetched.fetchErr != nil {
		return nil
	}
	g.Committed = make(map[lag.Partition]int64)
	for p, at := range fetched.offsets {
		if at.offset >= 0 && (topics == nil || slices.Contains(topics, p.topic)) {
			g.Committed[lag.Partition{Topic: p.topic, Number: p.partition}] = at.offset
		}
	}
	return &g
}
