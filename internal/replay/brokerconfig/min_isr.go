package brokerconfig

import (
	"iter"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

const minInsyncReplicas = "min.insync.replicas"

// MinISR resolves the min.insync.replicas of partitions. It caches the lookups for the current topic and for each
// broker, so that scanning all partitions of a cluster is cheap. It is not safe for concurrent use.
type MinISR struct {
	configs Configs
	topic   string
	own     int // the topic-level value; 0 if unset
	brokers map[kafka.NodeID]int
}

// MinISR returns a resolver that looks up min.insync.replicas in c.
func (c Configs) MinISR() *MinISR {
	return &MinISR{configs: c, brokers: make(map[kafka.NodeID]int)}
}

// Of returns min.insync.replicas for the partitions of a topic that a broker leads, since the leader enforces the
// setting. If the value is unknown, Of returns Kafka's default and false.
func (m *MinISR) Of(topic string, leader kafka.NodeID) (n int, known bool) {
	if topic != m.topic {
		value, _ := m.configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, minInsyncReplicas)
		m.topic, m.own = topic, positive(value)
	}
	if m.own > 0 {
		return m.own, true
	}
	n, looked := m.brokers[leader]
	if !looked {
		value, _ := m.configs.Broker(leader, minInsyncReplicas)
		n = positive(value)
		m.brokers[leader] = n
	}
	return max(n, 1), n > 0
}

// Needed returns the number of in-sync replicas that a produce request with acks=all requires. This is
// min.insync.replicas, capped at the partition's replica count (Partition.effectiveMinIsr).
func (m *MinISR) Needed(topic string, p *image.Partition) (n int, known bool) {
	n, known = m.Of(topic, p.Leader)
	return min(n, len(p.Replicas)), known
}

// MinISRChanges yields the topics and brokers whose explicitly configured min.insync.replicas differs between two
// images. It scans every config key.
func MinISRChanges(before, after *image.ConfigurationsImage) iter.Seq[image.ConfigResource] {
	return func(yield func(image.ConfigResource) bool) {
		if before == after {
			return
		}
		next, stop := iter.Pull(minISRs(before))
		defer stop()
		old, more := next()
		for now := range minISRs(after) {
			for ; more && precedes(old.ConfigResource, now.ConfigResource); old, more = next() {
				if !yield(old.ConfigResource) {
					return
				}
			}
			if old != now && !yield(now.ConfigResource) {
				return
			}
			if more && old.ConfigResource == now.ConfigResource {
				old, more = next()
			}
		}
		for more && yield(old.ConfigResource) {
			old, more = next()
		}
	}
}

func minISRs(configs *image.ConfigurationsImage) iter.Seq[image.Config] {
	return func(yield func(image.Config) bool) {
		for c := range configs.All() {
			if c.Key == minInsyncReplicas && !yield(c) {
				return
			}
		}
	}
}

// precedes reports whether a comes before b in the order of ConfigurationsImage.All.
func precedes(a, b image.ConfigResource) bool {
	return a.Type < b.Type || a.Type == b.Type && a.Name < b.Name
}

// positive parses a positive integer, and returns 0 for anything else, because Kafka does not allow min.insync.replicas
// below 1.
func positive(text string) int {
	n, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil {
		return 0
	}
	return max(n, 0)
}
