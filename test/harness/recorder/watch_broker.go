//go:build unix

package recorder

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/test/harness/simcluster"
)

const (
	requestTimeout = 5 * time.Second
	// configPolls is the number of polls after which settings are described again, unless a topic has appeared.
	configPolls = 10
)

// brokerWatcher polls one broker.
type brokerWatcher struct {
	*Watcher
	id     int32
	broker *kgo.Broker
	polls  int
	topics [][16]byte // as of the last description of the settings
	// classicGroups holds the ID of every classic group that the broker has ever listed.
	classicGroups []string
}

func send[R kmsg.Response](ctx context.Context, b *brokerWatcher, req kmsg.Request) (resp R, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	raw, err := b.broker.Request(ctx, req)
	if err != nil {
		return resp, err
	}
	return raw.(R), nil
}

// record sends req, and records the elements that split finds in the response. After a failure, the last state stands.
func record[R kmsg.Response](ctx context.Context, b *brokerWatcher, req kmsg.Request, split func(R, map[string]any)) {
	if resp, err := send[R](ctx, b, req); err == nil {
		values := make(map[string]any)
		split(resp, values)
		b.replace(kmsg.Key(req.Key()), b.id, values)
	}
}

func whole[R kmsg.Response](resp R, values map[string]any) { values[""] = resp }

func (b *brokerWatcher) poll(ctx context.Context) {
	m, err := send[*kmsg.MetadataResponse](ctx, b, kmsg.NewPtrMetadataRequest())
	if err != nil {
		// A busy machine may delay a response, which is no outage.
		if ctx.Err() == nil && !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, os.ErrDeadlineExceeded) {
			b.replace(kmsg.Metadata, b.id, nil)
		}
		return
	}
	topics, values := m.Topics, map[string]any{"": m}
	slices.SortFunc(topics, func(a, b kmsg.MetadataResponseTopic) int { return strings.Compare(*a.Topic, *b.Topic) })
	for i := range topics {
		slices.SortFunc(topics[i].Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int {
			return cmp.Compare(a.Partition, b.Partition)
		})
		values[*topics[i].Topic] = &topics[i]
	}
	slices.SortFunc(m.Brokers, func(a, b kmsg.MetadataResponseBroker) int { return cmp.Compare(a.NodeID, b.NodeID) })
	m.Topics, m.ControllerID = nil, b.id // a KRaft broker names a random broker
	b.replace(kmsg.Metadata, b.id, values)
	b.pollPartitions(ctx, topics)
	b.pollGroups(ctx)
	b.pollTransactions(ctx)
	b.pollCluster(ctx, topics)
}

func newApiVersionsRequest() *kmsg.ApiVersionsRequest {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName = "recorder"
	req.ClientSoftwareVersion = "0"
	return req
}

func (b *brokerWatcher) pollReassignments(ctx context.Context) {
	record(ctx, b, kmsg.NewPtrListPartitionReassignmentsRequest(), whole[*kmsg.ListPartitionReassignmentsResponse])
}

func (b *brokerWatcher) pollCluster(ctx context.Context, topics []kmsg.MetadataResponseTopic) {
	record(ctx, b, newApiVersionsRequest(), func(r *kmsg.ApiVersionsResponse, values map[string]any) {
		r.FinalizedFeaturesEpoch, values[""] = 0, r // it changes with every metadata record
	})
	cluster := kmsg.NewPtrDescribeClusterRequest()
	cluster.IncludeFencedBrokers = true
	record(ctx, b, cluster, func(r *kmsg.DescribeClusterResponse, values map[string]any) {
		slices.SortFunc(r.Brokers, func(a, b kmsg.DescribeClusterResponseBroker) int { return cmp.Compare(a.NodeID, b.NodeID) })
		r.ControllerID, values[""] = b.id, r
	})

	leaderless, configs := kmsg.NewPtrDescribeTopicPartitionsRequest(), kmsg.NewPtrDescribeConfigsRequest()
	describe := func(kind kmsg.ConfigResourceType, name string) {
		configs.Resources = append(configs.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name})
	}
	var ids [][16]byte
	for _, t := range topics {
		ids = append(ids, t.TopicID)
		describe(kmsg.ConfigResourceTypeTopic, *t.Topic)
		if slices.ContainsFunc(t.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader < 0 }) {
			leaderless.Topics = append(leaderless.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: *t.Topic})
		}
	}
	if len(leaderless.Topics) > 0 {
		record(ctx, b, leaderless, func(r *kmsg.DescribeTopicPartitionsResponse, values map[string]any) {
			for _, t := range r.Topics {
				values[*t.Topic] = t
			}
		})
	}
	if b.polls++; b.polls%configPolls != 1 && slices.Equal(ids, b.topics) {
		return
	}
	b.topics = ids
	describe(kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(b.id)))
	record(ctx, b, &kmsg.ListConfigResourcesRequest{ResourceTypes: []int8{image.GroupConfig}},
		func(r *kmsg.ListConfigResourcesResponse, values map[string]any) {
			values[""] = r
			for _, group := range r.ConfigResources {
				describe(kmsg.ConfigResourceType(image.GroupConfig), group.Name)
			}
		})
	configs.IncludeSynonyms = true
	record(ctx, b, configs, func(r *kmsg.DescribeConfigsResponse, values map[string]any) {
		for _, resource := range r.Resources {
			slices.SortFunc(resource.Configs, func(a, b kmsg.DescribeConfigsResponseResourceConfig) int {
				return strings.Compare(a.Name, b.Name)
			})
			values[simcluster.ResourceName(resource.ResourceType, resource.ResourceName)] = resource
		}
	})
}

// byTopicName limits an OffsetFetch request to the versions that identify topics by name.
type byTopicName struct{ *kmsg.OffsetFetchRequest }

func (byTopicName) MaxVersion() int16 { return 9 }

// pollGroups records the listing last, so that a replay never lists a new group that it cannot describe.
func (b *brokerWatcher) pollGroups(ctx context.Context) {
	listed, err := send[*kmsg.ListGroupsResponse](ctx, b, kmsg.NewPtrListGroupsRequest())
	if err != nil {
		return
	}
	ids, listing := make(map[string][]string), map[string]any{"": kmsg.ListGroupsResponse{ErrorCode: listed.ErrorCode}}
	offsets, shareOffsets := kmsg.NewPtrOffsetFetchRequest(), kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for _, g := range listed.Groups {
		kind := strings.ToLower(g.GroupType)
		if ids[kind], listing[g.Group] = append(ids[kind], g.Group), g; kind == "share" {
			shareOffsets.Groups = append(shareOffsets.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: g.Group})
		} else {
			offsets.Groups = append(offsets.Groups, kmsg.OffsetFetchRequestGroup{Group: g.Group, MemberEpoch: -1})
		}
	}
	// A group also disappears from the listing if its coordinator does not serve it. Only the group's error shows that.
	b.classicGroups = slices.Compact(slices.Sorted(slices.Values(append(b.classicGroups, ids["classic"]...))))
	for _, id := range b.classicGroups {
		if listing[id] == nil {
			ids["classic"] = append(ids["classic"], id)
			offsets.Groups = append(offsets.Groups, kmsg.OffsetFetchRequestGroup{Group: id, MemberEpoch: -1})
		}
	}
	mayExist := func(id string, code int16) bool {
		return listing[id] != nil || code == kerr.NotCoordinator.Code || code == kerr.CoordinatorLoadInProgress.Code
	}
	record(ctx, b, &kmsg.DescribeGroupsRequest{Groups: ids["classic"]}, func(r *kmsg.DescribeGroupsResponse, values map[string]any) {
		for _, g := range r.Groups {
			if mayExist(g.Group, g.ErrorCode) {
				values[g.Group] = g
			}
		}
	})
	record(ctx, b, &kmsg.ConsumerGroupDescribeRequest{Groups: ids["consumer"]},
		func(r *kmsg.ConsumerGroupDescribeResponse, values map[string]any) {
			for _, g := range r.Groups {
				values[g.Group] = g
			}
		})
	record(ctx, b, &kmsg.ShareGroupDescribeRequest{GroupIDs: ids["share"]},
		func(r *kmsg.ShareGroupDescribeResponse, values map[string]any) {
			for _, g := range r.Groups {
				values[g.GroupID] = g
			}
		})
	record(ctx, b, &kmsg.StreamsGroupDescribeRequest{Groups: ids["streams"]},
		func(r *kmsg.StreamsGroupDescribeResponse, values map[string]any) {
			for _, g := range r.Groups {
				values[g.Group] = g
			}
		})
	if len(offsets.Groups) > 0 {
		record(ctx, b, byTopicName{offsets}, func(r *kmsg.OffsetFetchResponse, values map[string]any) {
			for _, g := range r.Groups {
				if mayExist(g.Group, g.ErrorCode) {
					values[g.Group] = g
				}
			}
		})
	}
	if len(shareOffsets.Groups) > 0 {
		record(ctx, b, shareOffsets, func(r *kmsg.DescribeShareGroupOffsetsResponse, values map[string]any) {
			for _, g := range r.Groups {
				values[g.GroupID] = g
			}
		})
	}
	b.replace(kmsg.ListGroups, b.id, listing)
}

func (b *brokerWatcher) pollTransactions(ctx context.Context) {
	listed, err := send[*kmsg.ListTransactionsResponse](ctx, b, kmsg.NewPtrListTransactionsRequest())
	if err != nil {
		return
	}
	req := kmsg.NewPtrDescribeTransactionsRequest()
	for _, t := range listed.TransactionStates {
		req.TransactionalIDs = append(req.TransactionalIDs, t.TransactionalID)
	}
	record(ctx, b, req, func(r *kmsg.DescribeTransactionsResponse, values map[string]any) {
		for _, t := range r.TransactionStates {
			values[t.TransactionalID] = t
		}
	})
}
