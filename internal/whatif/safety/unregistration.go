package safety

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file checks the partitions that keep a replica on an unregistered broker, which Kafka never replaces.

func (c *Cluster) stranded(simulated *whatif.Plan, p plan) (all []check) {
	if !p.has(whatif.UnregisterBroker) {
		return nil
	}
	var tooFew, unrepairable, unfinished api.PartitionCount
	minISR := c.Configs.MinISR()
	for _, topic := range simulated.End().Topics().Sorted() {
		for number, last := range topic.Partitions() {
			target := slices.DeleteFunc(slices.Clone(last.Replicas), func(id kafka.NodeID) bool { return slices.Contains(last.RemovingReplicas, id) })
			needed, _ := minISR.Needed(topic.Name(), last)
			registered, _ := countBrokers(simulated.End(), target)
			_, running := countBrokers(simulated.End(), last.Replicas)
			_, wereRunning := countBrokers(simulated.Start(), last.Replicas)
			switch {
			case !slices.ContainsFunc(last.Replicas, p.unregisters):
			case slices.ContainsFunc(last.AddingReplicas, p.unregisters):
				addPartition(&unfinished, topic.Name(), number)
			case slices.ContainsFunc(target, p.unregisters) && registered < max(2, min(needed, len(target))):
				addPartition(&tooFew, topic.Name(), number)
			case running < wereRunning && running < needed:
				addPartition(&unrepairable, topic.Name(), number)
			}
		}
	}
	const reassign = "first reassign the broker's replicas"
	if tooFew.Count > 0 {
		all = append(all, unsafe(redundancy, partitionsAre(&tooFew)+" left with at most one replica, or with fewer than min.insync.replicas"+
			affecting(&tooFew), reassign))
	}
	if unrepairable.Count > 0 {
		all = append(all, unknown(availability, partitionsAre(&unrepairable)+" left with too few running replicas to reach min.insync.replicas, "+
			"unless a broker that is down returns"+affecting(&unrepairable), reassign))
	}
	if unfinished.Count > 0 {
		all = append(all, unknown(completion, partitionsAre(&unfinished)+" being reassigned to an unregistered broker, which cannot finish"+
			affecting(&unfinished), "first cancel that reassignment, using kafka-reassign-partitions.sh --cancel"))
	}
	return all
}

func countBrokers(m *image.MetadataImage, ids []kafka.NodeID) (registered, running int) {
	for _, id := range ids {
		b, isRegistered := m.Cluster().Broker(id)
		if isRegistered {
			registered++
		}
		if isRegistered && !b.Fenced {
			running++
		}
	}
	return registered, running
}
