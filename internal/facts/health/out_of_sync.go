package health

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// TopicPartition is a partition with its state.
type TopicPartition struct {
	Topic  string
	Number int32
	*image.Partition
}

// OutOfSync yields the partitions that are being reassigned, or that have a running broker outside their ISR. It may also yield
// partitions that lack only brokers that are down. A partition's state is valid until the next iteration.
//
// It visits only the blocks of topics that have such a partition, so it costs nothing in a healthy cluster.
func (h *Health) OutOfSync(yield func(TopicPartition) bool) {
	for _, block := range h.outOfSync {
		for topic := range block.Topics {
			for number, p := range topic.Partitions() {
				isMissing := func(id kafka.NodeID) bool { return !slices.Contains(p.Isr, id) }
				isTroubled := len(p.AddingReplicas) > 0 || slices.ContainsFunc(p.Replicas, isMissing)
				if isTroubled && !yield(TopicPartition{topic.Name(), number, p}) {
					return
				}
			}
		}
	}
}

// hasOutOfSync reports whether some of the partitions are being reassigned, or lack a running broker.
func (f *findings) hasOutOfSync(brokers map[kafka.NodeID]*image.Broker) bool {
	for id, o := range f.outages {
		if runs(brokers[id]) && !o.isEmpty() {
			return true
		}
	}
	return f.adding > 0
}
