package metadatapoll

import (
	"maps"
	"reflect"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// records returns the records that turn base into c, or that describe all of c if it replaces the image.
func (c *cluster) records(base *image.MetadataImage) []record.Message {
	if c.replaces {
		base = image.Empty()
	}
	return slices.Concat(c.featureRecords(base), c.brokerRecords(base), c.topicRecords(base), c.configRecords(base))
}

func (c *cluster) featureRecords(base *image.MetadataImage) (all []record.Message) {
	if c.features == nil {
		return nil
	}
	levels := maps.Clone(c.features)
	for old := range base.Features().All() {
		levels[old.Name] = c.features[old.Name]
	}
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		if level := max(levels[name], 0); level != base.Features().Level(name) {
			all = append(all, &record.FeatureLevelRecord{Name: name, FeatureLevel: level})
		}
	}
	return all
}

func (c *cluster) brokerRecords(base *image.MetadataImage) (all []record.Message) {
	for _, id := range slices.Sorted(maps.Keys(c.brokers)) {
		if old, ok := base.Cluster().Broker(id); !ok || !sameBroker(image.BrokerRecord(old), c.brokers[id]) {
			all = append(all, c.brokers[id])
		}
	}
	for old := range base.Cluster().Brokers() {
		if c.brokers[old.ID] == nil {
			all = append(all, &record.UnregisterBrokerRecord{BrokerID: int32(old.ID), BrokerEpoch: old.Epoch})
		}
	}
	return all
}

func sameBroker(a, b *record.RegisterBrokerRecord) bool {
	return a.Fenced == b.Fenced && reflect.DeepEqual(a.Rack, b.Rack) &&
		sameElements(a.EndPoints, b.EndPoints) && sameElements(a.Features, b.Features)
}

func sameElements[E any](a, b []E) bool { return len(a)+len(b) == 0 || reflect.DeepEqual(a, b) }

func (c *cluster) topicRecords(base *image.MetadataImage) (all []record.Message) {
	for old := range base.Topics().All() {
		if t := c.topic(old.Name()); t == nil || t.id != old.ID() {
			all = append(all, &record.RemoveTopicRecord{TopicID: old.ID()})
		}
	}
	var was image.Partition
	for i := range c.topics {
		t := &c.topics[i]
		old, existed := base.Topics().ByName(t.name)
		if existed = existed && old.ID() == t.id; !existed {
			all = append(all, &record.TopicRecord{Name: t.name, TopicID: t.id})
		}
		for j := range t.partitions {
			if p := &t.partitions[j]; !existed || !old.Partition(p.PartitionID, &was) || !samePartition(&was, p) {
				all = append(all, p)
			}
		}
	}
	return all
}

func samePartition(p *image.Partition, r *record.PartitionRecord) bool {
	same := func(a []kafka.NodeID, b []int32) bool {
		return slices.EqualFunc(a, b, func(a kafka.NodeID, b int32) bool { return int32(a) == b })
	}
	return int32(p.Leader) == r.Leader && int32(p.LeaderEpoch) == r.LeaderEpoch && same(p.Replicas, r.Replicas) &&
		same(p.Isr, r.Isr) && same(p.AddingReplicas, r.AddingReplicas) && same(p.RemovingReplicas, r.RemovingReplicas) &&
		same(p.Elr, r.EligibleLeaderReplicas) && same(p.LastKnownElr, r.LastKnownElr)
}

// configRecords must follow the topic records, because removing a topic removes its settings.
func (c *cluster) configRecords(base *image.MetadataImage) (all []record.Message) {
	for resource, values := range c.configs {
		set := func(key string, value *string) {
			all = append(all, &record.ConfigRecord{
				ResourceType: resource.Type, ResourceName: resource.Name, Name: key, Value: value,
			})
		}
		for old := range base.Configs().Of(resource) {
			if _, kept := values[old.Key]; !kept {
				set(old.Key, nil)
			}
		}
		recreated := resource.Type == image.TopicConfig && c.isNew(resource.Name, base)
		for key, value := range values {
			if old, ok := base.Configs().Get(resource, key); !ok || old != value || recreated {
				set(key, &value)
			}
		}
	}
	return all
}

// isNew reports whether the named topic, which c must have, was created or re-created since base.
func (c *cluster) isNew(name string, base *image.MetadataImage) bool {
	_, existed := base.Topics().ByID(c.topic(name).id)
	return !existed
}
