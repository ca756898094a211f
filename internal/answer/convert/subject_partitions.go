package convert

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// AffectedPartitions returns [api.SubjectDiagnosis.AffectedPartitions].
func AffectedPartitions(m *image.MetadataImage, id kafka.NodeID) *api.PartitionCount {
	const maxListed = 50
	var offline, outOfSync []api.NamedPartition
	count := 0
	add := func(to *[]api.NamedPartition, topic string, number int32) {
		if count++; len(*to) < maxListed {
			*to = append(*to, api.NamedPartition{Topic: topic, Partition: number})
		}
	}
	for _, t := range m.Topics().Sorted() {
		for number, p := range t.Partitions() {
			switch {
			case !slices.Contains(p.Replicas, id):
			case p.Leader == kafka.NoNode:
				add(&offline, t.Name(), number)
			case !slices.Contains(p.Isr, id):
				add(&outOfSync, t.Name(), number)
			}
		}
	}
	if count == 0 {
		return nil
	}
	return &api.PartitionCount{Count: count, First: append(offline, outOfSync...)[:min(count, maxListed)]}
}

// LostOffsets returns [api.SubjectDiagnosis.LostOffsets]. now is in Unix milliseconds.
func LostOffsets(observers readings.Snapshot, topic string, now int64) (all []api.LostOffsets) {
	for _, id := range slices.Sorted(maps.Keys(observers)) {
		lost := readings.DiscardedOf(observers[id], now)
		for _, r := range cmp.Or(lost, new(readings.Discarded)).Ranges {
			if r.Topic == topic {
				all = append(all, api.LostOffsets{Partition: r.Partition, Broker: id, First: r.First, Last: r.Last, Committed: r.Committed})
			}
		}
	}
	return all
}
