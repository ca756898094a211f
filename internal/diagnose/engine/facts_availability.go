package engine

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"hash/maphash"
)

// AvailabilityIndex caches the unavailable partitions of each topic, because many groups consume the same topics.
type AvailabilityIndex struct {
	MinISR *brokerconfig.MinISR
	topics map[string]TopicAvailability
}

type TopicAvailability struct {
	Offline, BelowMinISR []int32
	MinISRUnknown        bool
	// Shape is a hash of the topic's ID and partition count, or 0 if the topic does not exist.
	Shape uint64
}

var shapeSeed = maphash.MakeSeed()

func NewAvailability(configs brokerconfig.Configs) AvailabilityIndex {
	return AvailabilityIndex{configs.MinISR(), make(map[string]TopicAvailability)}
}

func (c AvailabilityIndex) Of(topics *image.TopicsImage, name string) TopicAvailability {
	a, isCached := c.topics[name]
	if !isCached {
		a = c.check(topics, name)
		c.topics[name] = a
	}
	return a
}

func (c AvailabilityIndex) check(topics *image.TopicsImage, name string) (a TopicAvailability) {
	topic, exists := topics.ByName(name)
	if !exists {
		return a
	}
	a.Shape = maphash.Comparable(shapeSeed, [2]any{topic.ID(), topic.NumPartitions()}) | 1
	for number, p := range topic.Partitions() {
		if p.Leader == kafka.NoNode {
			a.Offline = append(a.Offline, number)
		} else if len(p.Isr) < len(p.Replicas) {
			needed, known := c.MinISR.Needed(name, p)
			a.MinISRUnknown = a.MinISRUnknown || !known
			if len(p.Isr) < needed {
				a.BelowMinISR = append(a.BelowMinISR, number)
			}
		}
	}
	return a
}
