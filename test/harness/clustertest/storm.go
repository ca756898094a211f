package clustertest

import (
	"fmt"
	"github.com/kraftside/kraftside/kafka"
	"time"
)

// TakeProducerIDs allocates a block of 1,000 producer IDs.
func (c *Cluster) TakeProducerIDs() {
	next := max(0, c.View().Image.NextProducerID()) + 1000
	c.Metadata(fmt.Sprintf(`ProducerIdsRecord {"brokerId":1,"brokerEpoch":1,"nextProducerId":%d}`, next))
}

// Repeat calls f n times, evenly spread over a duration.
func (c *Cluster) Repeat(n int, over time.Duration, f func(i int)) {
	for i := range n {
		c.Wait(over / time.Duration(n))
		f(i)
	}
}

func NumberedTopicID(n int) kafka.TopicID { return kafka.NewUUID(1, uint64(n)) }

// NewTopicRecords returns the records that create a topic with the ID NumberedTopicID(n).
func NewTopicRecords(name string, n, partitions int) []string {
	records := []string{fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, name, NumberedTopicID(n))}
	return append(records, NewPartitionRecords(n, 0, partitions)...)
}

func NewPartitionRecords(n, from, until int) (records []string) {
	for p := from; p < until; p++ {
		records = append(records, fmt.Sprintf(
			`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[1],"isr":[1],"leader":1,"directories":["$101"]}`, NumberedTopicID(n), p))
	}
	return records
}

func TemporaryName(n int) string { return fmt.Sprintf("tmp-%08x-55aa-4f10-9d3e-0123456789ab", n) }
