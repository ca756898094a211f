package simcluster

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"sort"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

const metadataLog = kafka.MetadataTopic + "-0"

func (b *broker) partitionName(topic string, partition int32) string {
	t, _ := get[kmsg.MetadataResponseTopic](b.first(), kmsg.Metadata, topic)
	return PartitionName(t.TopicID, partition)
}

// end returns the offset after the last batch.
func end(batches []batch) int64 {
	if len(batches) == 0 {
		return 0
	}
	return batches[len(batches)-1].next
}

// topicOf returns the topic that a Fetch request refers to. Only the logs that kraftside reads are recorded.
func (b *broker) topicOf(id [16]byte) string {
	for _, name := range []string{kafka.OffsetsTopic, "__share_group_state"} {
		if t, exists := get[kmsg.MetadataResponseTopic](b.first(), kmsg.Metadata, name); exists && t.TopicID == id {
			return name
		}
	}
	return kafka.MetadataTopic
}

func logName(topic string, partition int32) string { return topic + "-" + strconv.Itoa(int(partition)) }

// fetchDelay returns how long a Fetch request waits for records.
func (b *broker) fetchDelay(q *kmsg.FetchRequest) time.Duration {
	if isForMessages(q) {
		return 0
	}
	if b.isController() && b.leadership().Leader != b.id {
		return 0
	}
	until := b.now + int64(q.MaxWaitMillis)
	for _, t := range q.Topics {
		name := b.topicOf(t.TopicID)
		for _, p := range t.Partitions {
			written, nextAt := b.written(logName(name, p.Partition), b.now)
			if until = min(until, nextAt); p.FetchOffset != end(written) {
				return 0
			}
		}
	}
	return time.Duration(until-b.now) * time.Millisecond
}

// isForMessages reports whether a Fetch request is for an application's topic. kraftside names only those.
func isForMessages(q *kmsg.FetchRequest) bool { return len(q.Topics) == 1 && q.Topics[0].Topic != "" }

// encode returns the batch with zeros in place of its records, which are not recorded.
func (h *header) encode() []byte {
	const lengthEnd, crcEnd = 12, 21 // byte positions
	b := kmsg.RecordBatch{
		FirstOffset: int64(h.BaseOffset), Length: int32(h.Size - lengthEnd), Magic: 2, Attributes: int16(h.Attributes),
		LastOffsetDelta: h.LastOffsetDelta, ProducerID: h.ProducerID, NumRecords: h.Count,
		Records: make([]byte, h.Size-recordbatch.HeaderSize),
	}
	b.CRC = int32(crc32.Checksum(b.AppendTo(nil)[crcEnd:], crc32.MakeTable(crc32.Castagnoli)))
	if h.isCorrupt {
		b.Records[0]++
	}
	return b.AppendTo(nil)
}

// fetchHeader responds with one batch of an application's topic.
func (b *broker) fetchHeader(t *kmsg.FetchRequestTopic) kmsg.Response {
	asked, p := t.Partitions[0], kmsg.NewFetchResponseTopicPartition()
	all := b.headers[b.partitionName(t.Topic, asked.Partition)]
	if i := sort.Search(len(all), func(i int) bool { return int64(all[i].LastOffset()) >= asked.FetchOffset }); i < len(all) {
		p.RecordBatches = all[i].encode()
	}
	p.Partition = asked.Partition
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Topic: t.Topic, Partitions: []kmsg.FetchResponseTopicPartition{p}}}}
}

func (b *broker) fetch(q *kmsg.FetchRequest) kmsg.Response {
	if isForMessages(q) && !IsStatusTopic(q.Topics[0].Topic) {
		return b.fetchHeader(&q.Topics[0])
	}
	resp := new(kmsg.FetchResponse)
	for _, t := range q.Topics {
		topic, name := kmsg.FetchResponseTopic{Topic: t.Topic, TopicID: t.TopicID}, cmp.Or(t.Topic, b.topicOf(t.TopicID))
		for _, asked := range t.Partitions {
			p := kmsg.NewFetchResponseTopicPartition()
			written, _ := b.written(logName(name, asked.Partition), b.now)
			o, _ := get[Offsets](b, kmsg.ListOffsets, PartitionName(t.TopicID, asked.Partition))
			leads := b.leads(name, asked.Partition)
			p.Partition, p.LogStartOffset, p.HighWatermark, p.LastStableOffset = asked.Partition, o.Start, end(written), end(written)
			if b.isController() {
				view := b.leadership()
				leads = view.Leader == b.id
				p.CurrentLeader.LeaderID = view.Leader
				p.CurrentLeader.LeaderEpoch = view.Epoch
				resp.Brokers = b.endpointOf(view.Leader)
			}
			switch {
			case !leads:
				p.ErrorCode = kerr.NotLeaderForPartition.Code
			case asked.FetchOffset < o.Start || asked.FetchOffset > end(written):
				p.ErrorCode = kerr.OffsetOutOfRange.Code
			default:
				p.RecordBatches = read(written, asked.FetchOffset, int(min(q.MaxBytes, asked.PartitionMaxBytes)))
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

// read returns the batches from an offset on that fit into limit, but at least one.
func read(log []batch, offset int64, limit int) (records []byte) {
	for _, b := range log[sort.Search(len(log), func(i int) bool { return log[i].next > offset }):] {
		if len(records) > 0 && len(records)+len(b.bytes) > limit {
			break
		}
		records = append(records, b.bytes...)
	}
	return records
}

func (b *broker) listOffsets(q *kmsg.ListOffsetsRequest) kmsg.Response {
	const latest, earliest, readCommitted, debuggingReplica = -1, -2, 1, -2
	resp := new(kmsg.ListOffsetsResponse)
	for _, t := range q.Topics {
		topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, asked := range t.Partitions {
			p := kmsg.ListOffsetsResponseTopicPartition{Partition: asked.Partition, Offset: -1, Timestamp: -1, LeaderEpoch: -1}
			name := b.partitionName(t.Topic, asked.Partition)
			o, isServed := b.offsetsAt(name, b.now)
			if b.first().isUnderMinISR(t.Topic, asked.Partition) { // the next messages have the timestamps of rejected attempts
				o, _ = get[Offsets](b, kmsg.ListOffsets, name)
			}
			if written, _ := b.written(logName(t.Topic, asked.Partition), b.now); len(written) > 0 {
				o.End, o.Stable = end(written), end(written)
			}
			if q.IsolationLevel == readCommitted {
				o.End = o.Stable
			}
			switch {
			case q.ReplicaID == debuggingReplica && asked.Timestamp == latest:
				p.Offset, p.ErrorCode = b.logEnd(t.Topic, asked.Partition, o.End)
			case !isServed || !b.leads(t.Topic, asked.Partition):
				p.ErrorCode = kerr.NotLeaderForPartition.Code
			case asked.Timestamp == latest:
				p.Offset = o.End
			case asked.Timestamp == earliest:
				p.Offset = o.Start
			case asked.Timestamp < 0:
				panic(fmt.Sprintf("the timestamp %d of ListOffsets is not simulated", asked.Timestamp))
			default:
				for _, m := range b.messagesFrom(name, o.Start) {
					if m.offset < o.End && m.timestamp >= asked.Timestamp {
						p.Offset, p.Timestamp = m.offset, m.timestamp
						break
					}
				}
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

// producers lists no producers for a partition without transactions, because only those with transactions are recorded.
func (b *broker) producers(q *kmsg.DescribeProducersRequest) kmsg.Response {
	resp := new(kmsg.DescribeProducersResponse)
	for _, t := range q.Topics {
		topic := kmsg.DescribeProducersResponseTopic{Topic: t.Topic}
		for _, number := range t.Partitions {
			p, _ := get[kmsg.DescribeProducersResponseTopicPartition](b, kmsg.DescribeProducers, b.partitionName(t.Topic, number))
			p.Partition = number
			topic.Partitions = append(topic.Partitions, p)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}
