package diagnose

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

var _ = define(rule{
	Kind: "coordinatorCannotWrite", Stage: Availability, Place: inCluster, Rank: 15, Problem: progress,
	Needs: Metadata, Overlaps: Cluster, Replaces: append([]Kind{"rebalanceWaiting", "commitsStopped"}, missingCommits...),
	Check: (*diagnosis).checkCoordinatorCannotWrite,
	Manual: manual{
		Meaning:  "The coordinator cannot store the group's commits or assignments.",
		Evidence: "The ISR of the group's `__consumer_offsets` partition is smaller than `min.insync.replicas`.",
		Confirm: "`kafka-topics.sh --describe --topic __consumer_offsets --under-min-isr-partitions` lists the partition. " +
			"Clients log `COORDINATOR_NOT_AVAILABLE`.",
		Fix: "Bring the missing replicas back into the ISR. `kraftside status` names the brokers that are down.",
	},
})

func (d *diagnosis) offsetsAvailability() topicAvailability {
	return d.availability.of(d.topics, kafka.OffsetsTopic)
}

func (d *diagnosis) checkCoordinatorCannotWrite() {
	if slices.Contains(d.offsetsAvailability().belowMinISR, d.Partition) {
		f := Finding{Severity: d.ifActive(Critical)}
		if d.Rebalancing != nil {
			f.Severity = Critical
		}
		d.add(f, describeCoordinatorCannotWrite(d.ID, d.Partition))
		return
	}
	for _, s := range slices.Backward(d.replication.Stalls) {
		hasRebalanced := len(d.rebalances) > 0 && d.rebalances[0].StartedAt > s.Until-replicaLagLimit
		if s.Follower != kafka.NoNode && d.now-s.Until < 2*replicaLagLimit && hasRebalanced {
			d.notChecked("whether the coordinator keeps up", fmt.Sprintf("broker %d has just fallen out of the ISR of %s, and the group has rebalanced",
				s.Follower, humanize.Partition(kafka.OffsetsTopic, d.Partition)))
			return
		}
	}
}

// describeCoordinatorCannotWrite describes a group whose __consumer_offsets partition is below min.insync.replicas.
func describeCoordinatorCannotWrite(group string, partition int32) findingText {
	return findingText{
		Summary: fmt.Sprintf("%s cannot commit or rebalance, because __consumer_offsets-%d is below min.insync.replicas",
			humanize.Name(group), partition),
		Evidence: "The coordinator rejects every write until enough replicas are in sync.",
		Detail:   "Members that keep consuming repeat those messages after their next rebalance.",
		Remedy: "Bring the missing replicas back into the ISR. kraftside status names the brokers that are down. Do not restart " +
			"the application, because it could not rejoin.",
	}
}
