package logends

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
)

// Kafka builds a DescribeProducers response under the partition's append lock (UnifiedLog.activeProducers), so a long list of
// producers delays the partition's writes. No request limits the list, or reveals its length in advance.
const (
	// maxProducersBytes is the size of a response for about maxProducers.
	maxProducersBytes = 256 << 10
	maxProducers      = 7000
	// producerExpiry is the default of producer.id.expiration.ms, before which a list cannot be expected to shrink.
	producerExpiry = 24 * time.Hour
)

type producer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

// producers returns the producers of those partitions that can be described without harm, and the cost in requests.
// The partitions of a topic usually have the same producers, so one of them is described before the others.
func (b *Broker) producers(ctx context.Context, wanted map[string][]int32) (all map[lag.Partition][]producer, cost int) {
	if len(wanted) == 0 || ctx.Err() != nil {
		return nil, 0
	}
	first, others := make(map[string][]int32), make(map[string][]int32)
	for topic, partitions := range wanted {
		first[topic] = partitions[:1]
		if len(partitions) > 1 {
			others[topic] = partitions[1:]
		}
	}
	all = make(map[lag.Partition][]producer)
	cost, hasResponded := b.describeProducers(ctx, first, all)
	if hasResponded {
		more, _ := b.describeProducers(ctx, others, all)
		cost += more
	}
	// If a slow broker's other responses use up the lookups' time, each request is abandoned before it counts as late.
	isAbandoned := ctx.Err() != nil
	if isAbandoned && b.hasAbandoned {
		for topic := range wanted {
			b.denied.addFor(lateDetailPause, kmsg.DescribeProducers, topic, errTooCostly)
		}
	}
	b.hasAbandoned = isAbandoned
	return all, cost
}

// costlyTopics returns the topics that are to blame for a large or late response, which may be nil. Those are the topics with a long
// list of producers, or else all of them.
func costlyTopics(req *kmsg.DescribeProducersRequest, resp *kmsg.DescribeProducersResponse) (topics []string) {
	isLong := func(p kmsg.DescribeProducersResponseTopicPartition) bool {
		return len(p.ActiveProducers) > maxProducers
	}
	for i := 0; resp != nil && i < len(resp.Topics); i++ {
		if t := &resp.Topics[i]; slices.ContainsFunc(t.Partitions, isLong) {
			topics = append(topics, t.Topic)
		}
	}
	if topics != nil {
		return topics
	}
	for _, t := range req.Topics {
		topics = append(topics, t.Topic)
	}
	return topics
}

// describeProducers adds the producers of the wanted partitions to all. After a large or late response, the costly topics are not
// described again until their producers have expired.
func (b *Broker) describeProducers(
	ctx context.Context, wanted map[string][]int32, all map[lag.Partition][]producer,
) (cost int, hasResponded bool) {
	req := kmsg.NewPtrDescribeProducersRequest()
	for _, topic := range slices.Sorted(maps.Keys(wanted)) {
		if b.denied.of(kmsg.DescribeProducers, topic) == nil {
			req.Topics = append(req.Topics, kmsg.DescribeProducersRequestTopic{Topic: topic, Partitions: wanted[topic]})
		}
	}
	if len(req.Topics) == 0 {
		return 0, false
	}
	resp, load := askFor[*kmsg.DescribeProducersResponse](ctx, b, req)
	if load.isLate || load.bytes > maxProducersBytes {
		for _, topic := range costlyTopics(req, resp) {
			b.denied.addFor(producerExpiry, kmsg.DescribeProducers, topic, errTooCostly)
		}
	}
	if resp == nil {
		return load.cost(), false
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			switch p.ErrorCode {
			case 0:
				all[lag.Partition{Topic: t.Topic, Number: p.Partition}] = p.ActiveProducers
			case kerr.TopicAuthorizationFailed.Code:
				_ = b.denied.add(kmsg.DescribeProducers, t.Topic, kerr.TopicAuthorizationFailed) // the error is never shown
			}
		}
	}
	return load.cost(), true
}
