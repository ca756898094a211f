//go:build unix

package recorder

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// partitionLog is what has been fetched from one partition.
type partitionLog struct {
	topic     string
	partition int32
	next      int64
	// batches holds the log of a topic that kraftside reads. Of other topics, only Messages is kept.
	batches []byte
	simcluster.Messages
	lastOffset, lastTimestamp, lastBatch int64
	transactional                        bool
}

// pollPartitions fetches the new records of the partitions that the broker leads, and records their offsets.
func (b *brokerWatcher) pollPartitions(ctx context.Context, topics []kmsg.MetadataResponseTopic) {
	fetch, producers := kmsg.NewPtrFetchRequest(), kmsg.NewPtrDescribeProducersRequest()
	ids := make(map[string][16]byte)
	b.mu.Lock()
	for _, t := range topics {
		ids[*t.Topic] = t.TopicID
		for _, p := range t.Partitions {
			if p.Leader != b.id {
				continue
			}
			name := simcluster.PartitionName(t.TopicID, p.Partition)
			l := cmp.Or(b.logs[name], &partitionLog{topic: *t.Topic, partition: p.Partition})
			b.logs[name] = l
			one := kmsg.NewFetchRequestTopicPartition()
			one.Partition, one.FetchOffset, one.PartitionMaxBytes = p.Partition, l.next, 8<<20
			fetch.Topics = append(fetch.Topics, kmsg.FetchRequestTopic{
				Topic: l.topic, TopicID: t.TopicID, Partitions: []kmsg.FetchRequestTopicPartition{one},
			})
			if l.transactional {
				producers.Topics = append(producers.Topics, kmsg.DescribeProducersRequestTopic{Topic: l.topic, Partitions: []int32{p.Partition}})
			}
		}
	}
	b.mu.Unlock()
	if resp, err := send[*kmsg.FetchResponse](ctx, b, fetch); err == nil {
		values := make(map[string]any)
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				name := simcluster.PartitionName(t.TopicID, t.Partitions[i].Partition)
				if offsets, ok := b.fetched(ctx, name, &t.Partitions[i]); ok {
					values[name] = offsets
				}
			}
		}
		b.replace(kmsg.ListOffsets, b.id, values)
	}
	record(ctx, b, producers, func(r *kmsg.DescribeProducersResponse, values map[string]any) {
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				values[simcluster.PartitionName(ids[t.Topic], p.Partition)] = p
			}
		}
	})
}

// fetched stores a partition's new records, and returns its offsets. ok is false if the broker does not serve it.
func (b *brokerWatcher) fetched(
	ctx context.Context, name string, p *kmsg.FetchResponseTopicPartition,
) (offsets simcluster.Offsets, ok bool) {
	b.mu.Lock()
	l := b.logs[name]
	b.mu.Unlock()
	if p.ErrorCode == kerr.OffsetOutOfRange.Code { // records were deleted before they were fetched
		start, end := b.listOffset(ctx, l, -2), b.listOffset(ctx, l, -1)
		b.mu.Lock()
		defer b.mu.Unlock()
		l.next = max(l.next, start)
		return simcluster.Offsets{Start: start, Stable: end, End: end}, start >= 0 && end >= 0
	}
	if p.ErrorCode != 0 {
		return offsets, false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if slices.Contains([]string{kafka.OffsetsTopic, "__share_group_state"}, l.topic) || simcluster.IsStatusTopic(l.topic) {
		l.appendBatches(p.RecordBatches)
		return simcluster.Offsets{Start: p.LogStartOffset}, true // the batches' timestamps determine the end
	}
	l.appendHeaders(p.RecordBatches)
	options := kgo.ProcessFetchPartitionOpts{KeepControlRecords: true, Offset: l.next}
	decoded, next := kgo.ProcessFetchPartition(options, p, kgo.DefaultDecompressor(), nil)
	for _, r := range decoded.Records {
		timestamp := r.Timestamp.UnixMilli()
		l.Offsets, l.Timestamps = append(l.Offsets, r.Offset-l.lastOffset), append(l.Timestamps, timestamp-l.lastTimestamp)
		l.lastOffset, l.lastTimestamp, l.transactional = r.Offset, timestamp, l.transactional || r.Attrs.IsTransactional()
	}
	l.next, b.err = next, cmp.Or(b.err, decoded.Err)
	return simcluster.Offsets{Start: p.LogStartOffset, Stable: p.LastStableOffset, End: p.HighWatermark}, true
}

func (l *partitionLog) appendBatches(rest []byte) {
	for batch, after, err := recordbatch.Split(rest); err == nil; batch, after, err = recordbatch.Split(rest) {
		if next := int64(batch.NextOffset()); next > l.next {
			l.batches, l.next = append(l.batches, rest[:len(rest)-len(after)]...), next
		}
		rest = after
	}
}

// appendHeaders records the headers of the batches that are new.
func (l *partitionLog) appendHeaders(rest []byte) {
	for batch, after, err := recordbatch.Split(rest); err == nil; batch, after, err = recordbatch.Split(rest) {
		if rest = after; int64(batch.NextOffset()) <= l.next {
			continue
		}
		l.Batches = cmp.Or(l.Batches, new(simcluster.Batches))
		b, base := l.Batches, int64(batch.BaseOffset)
		b.Offsets, b.Counts = append(b.Offsets, base-l.lastBatch), append(b.Counts, int64(batch.Count))
		b.Sizes, b.Attributes = append(b.Sizes, int64(batch.Size)), append(b.Attributes, int64(batch.Attributes))
		b.ProducerIDs, l.lastBatch = append(b.ProducerIDs, batch.ProducerID), base
	}
}

// listOffset returns the offset for a timestamp of ListOffsets, or -1.
func (b *brokerWatcher) listOffset(ctx context.Context, l *partitionLog, timestamp int64) int64 {
	req, p := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp = l.partition, timestamp
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: l.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	resp, err := send[*kmsg.ListOffsetsResponse](ctx, b, req)
	if err != nil {
		return -1
	}
	return resp.Topics[0].Partitions[0].Offset
}

// NoteCorrupt records that a batch was corrupted after it had been fetched.
func (w *Watcher) NoteCorrupt(topic string, partition int32, baseOffset int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.logs {
		if l.topic == topic && l.partition == partition {
			l.Corrupt = append(l.Corrupt, baseOffset)
		}
	}
}
