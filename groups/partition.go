package groups

import (
	"math"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// PartitionFor returns the __consumer_offsets partition that holds a group. n must be positive, and is the topic's
// partition count when the coordinator started (GroupCoordinatorService.partitionFor).
func PartitionFor(group string, n int32) int32 {
	h := javaHash(group)
	if h == math.MinInt32 {
		return 0 // matches Kafka's Utils.abs
	}
	return max(h, -h) % n
}

// PartitionIn is like PartitionFor, but takes the partition count from an image. It returns false if __consumer_offsets
// does not exist yet.
func PartitionIn(m *image.MetadataImage, group string) (int32, bool) {
	topic, ok := m.Topics().ByName(kafka.OffsetsTopic)
	if !ok || topic.NumPartitions() == 0 {
		return 0, false
	}
	return PartitionFor(group, int32(topic.NumPartitions())), true
}

// Coordinator returns the leader of a __consumer_offsets partition, which coordinates that partition's groups. It
// returns kafka.NoNode if there is no leader.
func Coordinator(m *image.MetadataImage, partition int32) kafka.NodeID {
	topic, ok := m.Topics().ByName(kafka.OffsetsTopic)
	if p := (image.Partition{}); ok && topic.Partition(partition, &p) {
		return p.Leader
	}
	return kafka.NoNode
}

// javaHash implements Java's String.hashCode, which operates on UTF-16 code units.
func javaHash(s string) (h int32) {
	for _, r := range s {
		if r >= 0x10000 {
			r -= 0x10000
			h = 31*h + (0xd800 + r>>10)
			r = 0xdc00 + r&0x3ff
		}
		h = 31*h + r
	}
	return h
}
