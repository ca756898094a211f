package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// This file attributes to a broker the rebalances of classic groups that appear to originate in the clients.

// brokerAvailability looks for the last time since a classic group's previous generation that a broker went down or
// came back, and so changed the replica racks that clients see. Metadata responses omit fenced brokers, and with them
// their racks. A change that clients would have noticed much earlier is ignored.
func (s *settlement) brokerAvailability(step *classicStep) {
	since, first := max(step.Since, step.Time-2*metadataMaxAge), len(s.causes)
	after := s.e.past.AsOf(step.Time)
	for len(s.causes) == first && after.Provenance().AppendTime > since &&
		after.Provenance().Offset > s.e.past.Oldest().Provenance().Offset {
		before := s.e.past.At(after.Provenance().Offset - 1)
		s.fencingChanges(step, before, after)
		after = before
	}
}

// fencingChanges adds a cause for each broker that is fenced in only one of the images, if that changes visible racks.
func (s *settlement) fencingChanges(step *classicStep, before, after *image.MetadataImage) {
	for b := range after.Cluster().Brokers() {
		if old, ok := before.Cluster().Broker(b.ID); !ok || old.Fenced == b.Fenced || b.Rack == nil {
			continue
		}
		if c, found := racksChangedBy(b.ID, step, before, after); found {
			c.Summary = wording.BrokerChangedVisibleRacks(b.ID, b.Fenced, c.Topic)
			s.causes = append(s.causes, c)
		}
	}
}

// racksChangedBy finds the first subscribed partition that has a replica on the given broker, and whose visible racks
// differ between the images.
func racksChangedBy(broker kafka.NodeID, step *classicStep, before, after *image.MetadataImage) (Cause, bool) {
	var replicas []kafka.NodeID
	for _, name := range step.Topics {
		topic, exists := after.Topics().ByName(name)
		if !exists {
			continue
		}
		for partition := range int32(topic.NumPartitions()) {
			if replicas, _ = topic.AppendReplicas(replicas[:0], partition); !slices.Contains(replicas, broker) {
				continue
			}
			was, is := visibleRacks(before, replicas), visibleRacks(after, replicas)
			// Before Kafka 4.4, the Java client also counts "no rack" as a rack, so it reacts to any replica.
			if !slices.Equal(slices.Compact(slices.Clone(was)), slices.Compact(slices.Clone(is))) || !step.RackSets {
				return Cause{
					Kind: Metadata, Field: FieldRacks, Topic: name, TopicID: topic.ID(), Partition: partition,
					Before: was, After: is,
				}, true
			}
		}
	}
	return Cause{}, false
}

// visibleRacks returns the sorted racks of the replicas whose brokers are not fenced.
func visibleRacks(m *image.MetadataImage, replicas []kafka.NodeID) (racks []string) {
	for _, id := range replicas {
		if b, ok := m.Cluster().Broker(id); ok && !b.Fenced && b.Rack != nil {
			racks = append(racks, *b.Rack)
		}
	}
	slices.Sort(racks)
	return racks
}
