package safety

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/web/api"
	"github.com/kraftside/kraftside/whatif"
)

// lastCopies finds the partitions that a plan leaves with one in-sync replica, although no client may notice that. A partition with
// two replicas has one during every restart, so a temporary loss counts only if the partition is already under-replicated.
func lastCopies(simulated *whatif.Plan, p plan) (all []check) {
	if !p.stopsBrokers() && !p.has(whatif.Reassign) {
		return nil
	}
	var permanently, temporarily api.PartitionCount
	images := slices.Collect(simulated.Images())
	var later image.Partition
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
			switch {
			case len(now.Isr) < 2:
			case final.Partition(number, &later) && len(later.Isr) == 1:
				addPartition(&permanently, topic.Name(), number)
			// The simulation of an upgrade has no step for each restart.
			case lacksReplica && (p.rolls() && len(now.Isr) == 2 || slices.ContainsFunc(images, hasOneCopyIn)):
				addPartition(&temporarily, topic.Name(), number)
			}
		}
	}
	report := func(found *api.PartitionCount, state, advice string) {
		if found.Count > 0 {
			all = append(all, unsafe(redundancy, humanize.Plural(found.Count, "partition is", "partitions are")+state+affecting(found), advice))
		}
	}
	report(&permanently, " left with one in-sync replica, so any restart or disk failure then causes an outage",
		"keep at least two replicas on running brokers")
	report(&temporarily, " already under-replicated, and will have only one in-sync replica", "wait until the other replicas are in sync")
	return all
}

func addPartition(to *api.PartitionCount, topic string, number int32) {
	const maxListed = 50
	if to.Count++; len(to.First) < maxListed {
		to.First = append(to.First, api.NamedPartition{Topic: topic, Partition: number})
	}
}
