package logends

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/lag"
)

// The functions of this file add to what searches found, which is in the order of the lookups. Each
// returns how many requests it has sent. What a broker does not tell is left out.

// maxMarkers is how many offsets before the end may all be markers: one for each producer whose transaction
// ended after the last message.
const maxMarkers = 16

func index(lookups []lag.Lookup, topic string, partition int32) int {
	return slices.IndexFunc(lookups, func(l lag.Lookup) bool { return l.Topic == topic && l.Number == partition })
}

// byTopic are the partitions of some lookups.
func byTopic(lookups []lag.Lookup, chosen func(i int) bool) map[string][]int32 {
	topics := make(map[string][]int32)
	for i := range lookups {
		if l := &lookups[i]; chosen(i) {
			topics[l.Topic] = append(topics[l.Topic], l.Number)
		}
	}
	return topics
}

// findOpen notes which readers are at the last stable offset, or at the marker before it.
func (b *Broker) findOpen(ctx context.Context, lookups []lag.Lookup, found []lag.Found) (cost int) {
	req := newListOffsets(readCommitted)
	for i := range lookups {
		if lookups[i].Stuck {
			addTo(req, lookups[i].Partition, latest)
		}
	}
	_ = b.list(ctx, req, func(p lag.Partition, stable Offset, _ int64) { // without an answer nothing is noted
		if i := index(lookups, p.Topic, p.Number); i >= 0 && stable.Err == nil && stable.Offset < lookups[i].End {
			if gap := stable.Offset - lookups[i].Offset; gap == 0 || gap == 1 {
				found[i].Note = lag.OpenTransaction
			}
		}
	})
	return min(1, len(req.Topics))
}

// findMarkers notes where nothing but markers is left. ListOffsets takes them for messages, and Fetch would
// bring us what is not ours to read. DescribeProducers tells when each producer ended its last transaction.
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
		case len(list) == 0 && l.End-l.Offset == 1: // brokers also forget producers, after producer.id.expiration.ms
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
				_ = b.denied.add(kmsg.DescribeProducers, t.Topic, kerr.TopicAuthorizationFailed) // nobody is told why
			}
			all[lag.Partition{Topic: t.Topic, Number: p.Partition}] = p.ActiveProducers
		}
	}
	return all
}

// markers counts the producers whose last record is a marker that is not older than what was found.
func markers(producers []producer, f *lag.Found) (n int64) {
	for _, p := range producers {
		if p.CoordinatorEpoch >= 0 && p.CurrentTxnStartOffset < 0 && f.Earliest > 0 && p.LastTimestamp >= f.Earliest {
			n++
		}
	}
	return n
}

// findSizes notes how large logs are.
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
		_ = b.denied.add(kmsg.DescribeLogDirs, "", kerr.ClusterAuthorizationFailed) // likewise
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
