package simcluster

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// broker is one server of a recording at one time.
type broker struct {
	*Recording
	id  int32
	now int64
	// lowest caches the result of first.
	lowest *broker
}

func get[T any](b *broker, api kmsg.Key, name string) (T, bool) {
	if followsLeader(api) && name != "" {
		return valueAt[T](b.Recording, Subject{api, anyBroker, name}, b.now)
	}
	return valueAt[T](b.Recording, Subject{api, b.id, name}, b.now)
}

// all returns the current named elements of one kind of response.
func all[T any](b *broker, api kmsg.Key) (values []T) {
	for _, name := range b.names[Subject{API: api, Broker: b.id}] {
		if value, exists := get[T](b, api, name); exists {
			values = append(values, value)
		}
	}
	return values
}

// each returns the element for each name, or what absent returns.
func each[T any](b *broker, api kmsg.Key, names []string, absent func(name string) T) (values []T) {
	for _, name := range names {
		value, exists := get[T](b, api, name)
		if !exists {
			value = absent(name)
		}
		values = append(values, value)
	}
	return values
}

// leads reports whether the metadata names the broker as a partition's leader.
func (b *broker) leads(topic string, partition int32) bool {
	t, _ := get[kmsg.MetadataResponseTopic](b.first(), kmsg.Metadata, topic)
	return int(partition) < len(t.Partitions) && t.Partitions[partition].Leader == b.id
}

// remainder returns a copy of the part of a response that has no name.
func remainder[T any](b *broker, api kmsg.Key) *T {
	value, _ := get[T](b, api, "")
	return &value
}

func (b *broker) isUp() bool {
	_, responds := get[kmsg.MetadataResponse](b, kmsg.Metadata, "")
	return responds || b.isController()
}

// first returns the running broker with the lowest ID, preferably one whose metadata is current. It describes the cluster on
// behalf of all brokers, so that a replay does not depend on which broker kraftside happens to choose.
func (b *broker) first() *broker {
	if b.lowest != nil {
		return b.lowest
	}
	b.lowest = b
	isCurrent := b.isCurrent()
	for _, id := range b.brokers {
		other := &broker{Recording: b.Recording, id: id, now: b.now}
		isCandidate := id < b.lowest.id || !isCurrent
		if !isCandidate || !other.isUp() {
			continue
		}
		if isOtherCurrent := other.isCurrent(); isOtherCurrent || !isCurrent && id < b.lowest.id {
			b.lowest = other
			isCurrent = isOtherCurrent
		}
	}
	return b.lowest
}

func (b *broker) respond(req kmsg.Request) kmsg.Response {
	switch q := req.(type) {
	case *kmsg.ApiVersionsRequest:
		return b.apiVersions()
	case *kmsg.MetadataRequest:
		return b.first().metadata(q)
	case *kmsg.DescribeClusterRequest:
		return remainder[kmsg.DescribeClusterResponse](b.first(), kmsg.DescribeCluster)
	case *kmsg.ListPartitionReassignmentsRequest:
		if !b.canForward() {
			return &kmsg.ListPartitionReassignmentsResponse{ErrorCode: kerr.RequestTimedOut.Code}
		}
		return remainder[kmsg.ListPartitionReassignmentsResponse](b.first(), kmsg.ListPartitionReassignments)
	case *kmsg.ListConfigResourcesRequest:
		return remainder[kmsg.ListConfigResourcesResponse](b, kmsg.ListConfigResources)
	case *kmsg.DescribeTopicPartitionsRequest:
		return &kmsg.DescribeTopicPartitionsResponse{Topics: all[kmsg.DescribeTopicPartitionsResponseTopic](b, kmsg.DescribeTopicPartitions)}
	case *kmsg.DescribeConfigsRequest:
		return b.configs(q)
	case *kmsg.FetchRequest:
		return b.fetch(q)
	case *kmsg.ListOffsetsRequest:
		return b.listOffsets(q)
	case *kmsg.OffsetForLeaderEpochRequest: // the ends of epochs are not recorded
		return new(kmsg.OffsetForLeaderEpochResponse)
	case *kmsg.DescribeProducersRequest:
		return b.producers(q)
	case *kmsg.ListTransactionsRequest:
		return b.listTransactions(q)
	case *kmsg.DescribeTransactionsRequest:
		return &kmsg.DescribeTransactionsResponse{TransactionStates: each(b, kmsg.DescribeTransactions, q.TransactionalIDs,
			func(id string) transaction {
				return transaction{TransactionalID: id, ErrorCode: kerr.TransactionalIDNotFound.Code}
			})}
	case *kmsg.DescribeQuorumRequest:
		return b.describeQuorum()
	case *kmsg.DescribeLogDirsRequest:
		return b.describeLogDirs(q)
	}
	if resp := b.respondAboutGroups(req); resp != nil {
		return resp
	}
	panic(fmt.Sprintf("%s is not simulated", kmsg.Key(req.Key()).Name()))
}

// apiVersions reports the versions that kraftside's own client library supports, because the recorder used those.
func (b *broker) apiVersions() kmsg.Response {
	resp := remainder[kmsg.ApiVersionsResponse](b, kmsg.ApiVersions)
	if b.isController() {
		for _, key := range []kmsg.Key{kmsg.Fetch, kmsg.ApiVersions, kmsg.DescribeQuorum} {
			resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: key.Request().MaxVersion()})
		}
	}
	resp.FinalizedFeaturesEpoch = b.appliedOffset()
	return resp
}

func (b *broker) metadata(q *kmsg.MetadataRequest) kmsg.Response {
	resp := remainder[kmsg.MetadataResponse](b, kmsg.Metadata)
	if q.Topics == nil {
		resp.Topics = all[kmsg.MetadataResponseTopic](b, kmsg.Metadata)
	}
	for _, t := range q.Topics {
		resp.Topics = append(resp.Topics, each(b, kmsg.Metadata, []string{*t.Topic}, func(string) kmsg.MetadataResponseTopic {
			return kmsg.MetadataResponseTopic{Topic: t.Topic, ErrorCode: kerr.UnknownTopicOrPartition.Code}
		})...)
	}
	return resp
}

func (b *broker) configs(q *kmsg.DescribeConfigsRequest) kmsg.Response {
	resp := new(kmsg.DescribeConfigsResponse)
	for _, asked := range q.Resources {
		name := ResourceName(asked.ResourceType, asked.ResourceName)
		// Settings are polled less often than topics, so a new topic's first settings apply from its creation.
		at, timeline := b.now, b.timelines[Subject{kmsg.DescribeConfigs, b.id, name}]
		if len(timeline) > 0 {
			at = max(at, timeline[0].at)
		}
		r, exists := valueAt[kmsg.DescribeConfigsResponseResource](b.Recording, Subject{kmsg.DescribeConfigs, b.id, name}, at)
		if r.ResourceType, r.ResourceName = asked.ResourceType, asked.ResourceName; !exists {
			r.ErrorCode = kerr.UnknownTopicOrPartition.Code
		}
		r.Configs = slices.DeleteFunc(slices.Clone(r.Configs), func(c kmsg.DescribeConfigsResponseResourceConfig) bool {
			return len(asked.ConfigNames) > 0 && !slices.Contains(asked.ConfigNames, c.Name)
		})
		resp.Resources = append(resp.Resources, r)
	}
	return resp
}

type transaction = kmsg.DescribeTransactionsResponseTransactionState

func (b *broker) listTransactions(q *kmsg.ListTransactionsRequest) kmsg.Response {
	resp := new(kmsg.ListTransactionsResponse)
	for _, t := range all[transaction](b, kmsg.DescribeTransactions) {
		if matches(q.StateFilters, t.State) && b.now-t.StartTimestamp > q.DurationFilterMillis {
			resp.TransactionStates = append(resp.TransactionStates, kmsg.ListTransactionsResponseTransactionState{
				TransactionalID: t.TransactionalID, ProducerID: t.ProducerID, TransactionState: t.State,
			})
		}
	}
	return resp
}

// matches reports whether a request's filter, which may be empty, selects value.
func matches(filter []string, value string) bool {
	return len(filter) == 0 || slices.Contains(filter, value)
}
