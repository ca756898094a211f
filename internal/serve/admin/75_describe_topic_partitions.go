package admin

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/kafka"
)

// maxDescribedPartitions is the maximum number of partitions in one response (max.request.partition.size.limit).
const maxDescribedPartitions = 2000

// describeTopicPartitions handles DescribeTopicPartitions v0 (DescribeTopicPartitionsRequestHandler, KIP-966):
//
//   - The response covers the named topics, or all topics if none is named, in name order. It starts at the cursor and
//     stops at the partition limit, and the next cursor says where to resume.
//   - A nonexistent topic is reported only if the request names it explicitly.
func (c *call) describeTopicPartitions(q *kmsg.DescribeTopicPartitionsRequest) *kmsg.DescribeTopicPartitionsResponse {
	r := reply[*kmsg.DescribeTopicPartitionsResponse](q)
	room := int32(maxDescribedPartitions)
	if q.ResponsePartitionLimit > 0 {
		room = min(room, q.ResponsePartitionLimit)
	}
	names := c.topicsToDescribe(q)
	for i, name := range names {
		first := int32(0)
		if q.Cursor != nil && q.Cursor.Topic == name {
			first = q.Cursor.Partition
		}
		if room <= 0 {
			r.NextCursor = &kmsg.DescribeTopicPartitionsResponseNextCursor{Topic: names[i]}
			return r
		}
		t, next := c.describedTopic(name, first, room)
		r.Topics = append(r.Topics, t)
		room -= int32(len(t.Partitions))
		if next > 0 {
			r.NextCursor = &kmsg.DescribeTopicPartitionsResponseNextCursor{Topic: name, Partition: next}
			return r
		}
	}
	return r
}

// topicsToDescribe returns the sorted names of the requested topics, starting at the request's cursor. If all topics
// are requested, it omits the topics that the client may not describe.
func (c *call) topicsToDescribe(q *kmsg.DescribeTopicPartitionsRequest) (names []string) {
	from := ""
	if q.Cursor != nil {
		from = q.Cursor.Topic
	}
	if len(q.Topics) == 0 {
		for t := range c.view.Image.Topics().All() {
			if t.Name() >= from && c.access.May(acl.OpDescribe, acl.Topic, t.Name()) {
				names = append(names, t.Name())
			}
		}
	}
	for _, t := range q.Topics {
		if t.Topic >= from {
			names = append(names, t.Topic)
		}
	}
	sorting.Func(names, cmp.Compare)
	return slices.Compact(names)
}

// describedTopic returns the DescribeTopicPartitions entry for the named topic, with at most limit partitions, starting
// at partition first. next is the partition to resume from, or 0 if none remain.
func (c *call) describedTopic(name string, first, limit int32) (r kmsg.DescribeTopicPartitionsResponseTopic, next int32) {
	r = kmsg.NewDescribeTopicPartitionsResponseTopic()
	r.Topic, r.IsInternal, r.AuthorizedOperations = &name, internalTopic(name), acl.NotRequested
	t, ok := c.view.Image.Topics().ByName(name)
	switch {
	case !c.access.May(acl.OpDescribe, acl.Topic, name):
		r.ErrorCode = codeTopicAuthorizationFailed
		return r, 0
	case !ok && !validTopic(name):
		r.ErrorCode, r.AuthorizedOperations = codeInvalidTopic, c.access.Operations(true, acl.Topic, name)
		return r, 0
	case !ok:
		r.ErrorCode, r.AuthorizedOperations = codeUnknownTopicOrPartition, c.access.Operations(true, acl.Topic, name)
		return r, 0
	case !c.fresh.metadata:
		r.ErrorCode = codeLeaderNotAvailable
		return r, 0
	}
	r.TopicID, r.AuthorizedOperations = t.ID(), c.access.Operations(true, acl.Topic, name)
	for number, p := range t.Partitions() {
		if number < first {
			continue
		}
		if int32(len(r.Partitions)) == limit {
			return r, number
		}
		r.Partitions = append(r.Partitions, c.describedPartition(number, p))
	}
	return r, 0
}

func (c *call) describedPartition(number int32, p *image.Partition) kmsg.DescribeTopicPartitionsResponseTopicPartition {
	r := kmsg.DescribeTopicPartitionsResponseTopicPartition{
		Partition: number, LeaderID: int32(p.Leader), LeaderEpoch: int32(p.LeaderEpoch),
		Replicas: c.ids.of(p.Replicas), ISR: c.ids.of(p.Isr), OfflineReplicas: c.offlineReplicas(p),
		EligibleLeaderReplicas: c.ids.of(p.Elr), LastKnownELR: c.ids.of(p.LastKnownElr),
	}
	if c.registered(p.Leader) == nil {
		r.LeaderID = int32(kafka.NoNode) // unlike in Metadata, this is not an error
	}
	return r
}
