package logends

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/lag"
)

// Kafka builds a DescribeProducers response under the partition's append lock (UnifiedLog.activeProducers), so a long list of
// producers delays the partition's writes. No request limits the list, or reveals its length in advance.
const (
	// maxProducersBytes is the size of a response for about 7,000 producers.
	maxProducersBytes = 256 << 10
	// producerExpiry is the default of producer.id.expiration.ms, before which a list cannot be expected to shrink.
	producerExpiry = 24 * time.Hour
)

type producer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

// producers returns the producers of those partitions that can be described without harm, and the cost in requests.
// The partitions of a topic usually have the same producers, so one of them is described before the others.
func (b *Broker) producers(ctx context.Context, wanted map[string][]int32) (all map[lag.Partition][]producer, cost int) {
	first, others := make(map[string][]int32), make(map[string][]int32)
	for topic, partitions := range wanted {
		first[topic] = partitions[:1]
		if len(partitions) > 1 {
			others[topic] = partitions[1:]
		}
	}
	all = make(map[lag.Partition][]producer)
	cost, hasResponded := b.describeProducers(ctx, first, all)
	if !hasResponded {
		return all, cost
	}
	more, _ := b.describeProducers(ctx, others, all)
	return all, cost + more
}

// describeProducers adds the producers of the wanted partitions to all. After a large or late response, its topics are not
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
		for _, t := range req.Topics {
			b.denied.addFor(producerExpiry, kmsg.DescribeProducers, t.Topic, errTooCostly)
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
