package diagnose

import (
	"hash/maphash"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// availability caches the unavailable partitions of each topic, because many groups consume the same topics.
type availability struct {
	minISR *brokerconfig.MinISR
	topics map[string]topicAvailability
}

type topicAvailability struct {
	offline, belowMinISR []int32
	minISRUnknown        bool
	// shape is a hash of the topic's ID and partition count, or 0 if the topic does not exist.
	shape uint64
}

var shapeSeed = maphash.MakeSeed()

func newAvailability(configs brokerconfig.Configs) availability {
	return availability{configs.MinISR(), make(map[string]topicAvailability)}
}

func (c availability) of(topics *image.TopicsImage, name string) topicAvailability {
	a, isCached := c.topics[name]
	if !isCached {
		a = c.check(topics, name)
		c.topics[name] = a
	}
	return a
}

func (c availability) check(topics *image.TopicsImage, name string) (a topicAvailability) {
	topic, exists := topics.ByName(name)
	if !exists {
		return a
	}
	a.shape = maphash.Comparable(shapeSeed, [2]any{topic.ID(), topic.NumPartitions()}) | 1
	for number, p := range topic.Partitions() {
		if p.Leader == kafka.NoNode {
			a.offline = append(a.offline, number)
		} else if len(p.Isr) < len(p.Replicas) {
			needed, known := c.minISR.Needed(name, p)
			if a.minISRUnknown = a.minISRUnknown || !known; len(p.Isr) < needed {
				a.belowMinISR = append(a.belowMinISR, number)
			}
		}
	}
	return a
}

// unavailable holds the consumed partitions from which brokers cannot deliver new messages.
type unavailable struct {
	offline, belowMinISR partitions
	minISRUnknown        bool
}

func (d *diagnosis) unavailable() (u unavailable) {
	d.eachConsumedTopic(func(name string) {
		a := d.availability.of(d.topics, name)
		u.offline.add(name, a.offline...)
		u.belowMinISR.add(name, a.belowMinISR...)
		u.minISRUnknown = u.minISRUnknown || a.minISRUnknown
	})
	return u
}
