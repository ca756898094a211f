package safety

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file checks that partitions can still survive the next failure.

// lastCopies finds the partitions that a plan leaves with one in-sync replica, although no client may notice that. A partition with
// two replicas has one during every restart, so a temporary loss counts only if the partition is already under-replicated.
func lastCopies(simulated *whatif.Plan, p plan) (all []check) {
	if !p.changesReplicas() {
		return nil
	}
	var permanently, temporarily api.PartitionCount
	images := slices.Collect(simulated.Images())
	var later, last image.Partition
	for _, topic := range simulated.Start().Topics().Sorted() {
		final, exists := simulated.End().Topics().ByName(topic.Name())
		if !exists || final.ID() != topic.ID() {
			continue
		}
		for number, now := range topic.Partitions() {
			hasOneCopyIn := func(m *image.MetadataImage) bool {
				t, _ := m.Topics().ByName(topic.Name())
				return t.Partition(number, &later) && len(later.Isr) == 1
			}
			lacksReplica := len(now.Isr) < len(now.Replicas)-len(now.AddingReplicas)
			final.Partition(number, &last)
			switch {
			case p.has(whatif.FailRack) && last.Leader == kafka.NoNode: // the outages have it
			case len(now.Isr) > 1 && len(last.Isr) == 1, len(now.Replicas)-len(now.RemovingReplicas) > 1 && len(last.Replicas) == 1:
				addPartition(&permanently, topic.Name(), number)
			case len(now.Isr) < 2:
			// The simulation of an upgrade has no step for each restart.
			case lacksReplica && (p.rolls() && len(now.Isr) == 2 || slices.ContainsFunc(images, hasOneCopyIn)):
				addPartition(&temporarily, topic.Name(), number)
			}
		}
	}
	report := func(found *api.PartitionCount, state, advice string) {
		if found.Count > 0 {
			all = append(all, unsafe(redundancy, partitionsAre(found)+state+affecting(found), advice))
		}
	}
	report(&permanently, " left with one in-sync replica, so any restart or disk failure then causes an outage",
		"keep at least two replicas on running brokers")
	report(&temporarily, " already under-replicated, and will have only one in-sync replica", "let the other replicas catch up, and fix anything that holds them back")
	return all
}

// durability accepts a lower replication factor or fewer racks, which may be the purpose of the plan. Cluster.Check finds the losses that
// leave no redundancy.
func (f *Facts) durability() (all []check) {
	for i := range f.DurabilityLosses {
		l := &f.DurabilityLosses[i]
		if advice := unacceptableLosses[whatif.DurabilityKind(l.Kind)]; advice != "" {
			all = append(all, unsafe(redundancy, describeLoss(l), advice))
		}
	}
	return all
}

// unacceptableLosses holds the advice for each kind of loss that is unsafe. The others are costs.
var unacceptableLosses = map[whatif.DurabilityKind]string{
	whatif.ReplicasBelowMinISR: "keep more replicas, or first lower min.insync.replicas",
	whatif.NoSpare:             "keep min.insync.replicas below the replication factor",
	whatif.ElectsUncleanly:     "to recover one offline partition, use kafka-leader-election.sh --election-type unclean instead",
}

func describeLoss(l *api.DurabilityLoss) string {
	return humanize.Escape(l.Summary) + affecting(&l.Partitions)
}
