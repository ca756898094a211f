package logends

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/lag"
)

// The find methods in this file add details to search results, which are in the same order as the lookups. Each method
// returns the number of requests it sent. Details that the broker does not report are omitted.

// maxMarkers is the maximum number of trailing offsets that may all be transaction markers. There is one marker for
// each producer whose transaction ended after the last message.
const maxMarkers = 16

func index(lookups []lag.Lookup, topic string, partition int32) int {
	return slices.IndexFunc(lookups, func(l lag.Lookup) bool { return l.Topic == topic && l.Number == partition })
}

// byTopic returns the partitions of the lookups for which chosen returns true, grouped by topic.
func byTopic(lookups []lag.Lookup, chosen func(i int) bool) map[string][]int32 {
	topics := make(map[string][]int32)
	for i := range lookups {
		if l := &lookups[i]; chosen(i) {
			topics[l.Topic] = append(topics[l.Topic], l.Number)
		}
	}
	return topics
}

// findOpen sets the note lag.OpenTransaction on the lookup results for stalled consumers that are at the last stable
// offset, or at the transaction marker just before it. It returns the number of requests sent.
func (b *Broker) findOpen(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	req := newListOffsets(readCommitted)
	for i := range lookups {
		if lookups[i].Stuck {
			addTo(req, lookups[i].Partition, latest)
		}
	}
	_ = b.list(ctx, req, func(p lag.Partition, stable Offset, _ int64) { // on error, nothing is flagged
		if i := index(lookups, p.Topic, p.Number); i >= 0 && stable.Err == nil && stable.Offset < lookups[i].End {
			if gap := stable.Offset - lookups[i].Offset; gap == 0 || gap == 1 {
				found[i].Note = lag.OpenTransaction
			}
		}
	})
	return min(1, len(req.Topics))
}

// findMarkers detects the partitions in which a stalled consumer has only transaction markers left to read, and updates
// their results in found. It returns the number of requests sent. ListOffsets does not distinguish markers from
// messages, and Fetch would return user data that kraftside must not read, so findMarkers uses DescribeProducers, which
// reports when each producer ended its last transaction.
func (b *Broker) findMarkers(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	req := kmsg.NewPtrDescribeProducersRequest()
	near := func(i int) bool {
		return lookups[i].Stuck && found[i].Note == "" && lookups[i].End-lookups[i].Offset <= maxMarkers
	}
	for topic, partitions := range byTopic(lookups, near) {
		if b.denied.of(kmsg.DescribeProducers, topic) == nil {
			req.Topics = append(req.Topics, kmsg.DescribeProducersRequestTopic{Topic: topic, Partitions: partitions})
		}
	}
	producers := b.producers(ctx, req)
	for i, l := range lookups {
		switch list := producers[l.Partition]; {
		case !near(i):
		case markers(list, &found[i]) >= l.End-l.Offset:
			found[i] = lag.Found{Partition: l.Partition, Offset: l.End}
		case len(list) == 0 && l.End-l.Offset == 1: // brokers also expire producers after producer.id.expiration.ms
			found[i].Note = lag.MayBeMarker
		}
	}
	return min(1, len(req.Topics))
}

type producer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer

func (b *Broker) producers(ctx context.Context, req *kmsg.DescribeProducersRequest) map[lag.Partition][]producer {
	if len(req.Topics) == 0 {
		return nil
	}
	resp, err := req.RequestWith(ctx, b.broker)
	if err != nil {
		return nil
	}
	all := make(map[lag.Partition][]producer)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == kerr.TopicAuthorizationFailed.Code {
				_ = b.denied.add(kmsg.DescribeProducers, t.Topic, kerr.TopicAuthorizationFailed) // the error is never shown
			}
			all[lag.Partition{Topic: t.Topic, Number: p.Partition}] = p.ActiveProducers
		}
	}
	return all
}

// markers counts the producers whose last record is a transaction marker that is no older than the record in lookup
// result f.
func markers(producers []producer, f *lag.Found) (n int64) {
	for _, p := range producers {
		if p.CoordinatorEpoch >= 0 && p.CurrentTxnStartOffset < 0 && f.Earliest > 0 && p.LastTimestamp >= f.Earliest {
			n++
		}
	}
	return n
}

// findSizes fills in the partition log sizes that the lookups request, and returns the number of requests sent.
func (b *Broker) findSizes(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	req := kmsg.NewPtrDescribeLogDirsRequest()
	for topic, partitions := range byTopic(lookups, func(i int) bool { return lookups[i].Size }) {
		req.Topics = append(req.Topics, kmsg.DescribeLogDirsRequestTopic{Topic: topic, Partitions: partitions})
	}
	if len(req.Topics) == 0 || b.denied.of(kmsg.DescribeLogDirs, "") != nil {
		return 0
	}
	resp, err := req.RequestWith(ctx, b.broker)
	if err != nil {
		return 1
	}
	if resp.ErrorCode == kerr.ClusterAuthorizationFailed.Code {
		_ = b.denied.add(kmsg.DescribeLogDirs, "", kerr.ClusterAuthorizationFailed) // the error is never shown
	}
	for _, dir := range resp.Dirs {
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				if i := index(lookups, t.Topic, p.Partition); i >= 0 && !p.IsFuture {
					found[i].Bytes = p.Size
				}
			}
		}
	}
	return 1
}
