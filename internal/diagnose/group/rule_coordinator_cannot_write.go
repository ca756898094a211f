package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"slices"
)

var _ = define(rule{
	Kind: "coordinatorCannotWrite", Place: inCluster, Rank: 15, Problem: engine.ProgressProblem,
	Needs: engine.Metadata, IsOutageEffect: true,
	Supersedes: append([]engine.Kind{"rebalanceWaiting", "commitsStopped"}, missingCommits...),
	Was:        "had a coordinator that could not write{for}",
	Check:      (*diagnosis).checkCoordinatorCannotWrite,
	Manual: engine.Manual{
		Stage:    engine.Availability,
		Meaning:  "The coordinator cannot store the group's commits or assignments.",
		Evidence: "The ISR of the group's `__consumer_offsets` partition is smaller than `min.insync.replicas`.",
		Confirm: "`kafka-topics.sh --describe --topic __consumer_offsets --under-min-isr-partitions` lists the partition. " +
			"Clients log `COORDINATOR_NOT_AVAILABLE`.",
		Fix: "Bring the missing replicas back into the ISR. `kraftside status` names the brokers that are down.",
	},
})

func (d *diagnosis) offsetsAvailability() engine.TopicAvailability {
	return d.Availability.Of(d.Topics, kafka.OffsetsTopic)
}

func (d *diagnosis) checkCoordinatorCannotWrite() {
	if slices.Contains(d.offsetsAvailability().BelowMinISR, d.Partition) {
		f := engine.Finding{Severity: d.ifActive(engine.Critical), CoversSubject: true}
		if d.Rebalancing != nil {
			f.Severity = engine.Critical
		}
		d.add(f, describeCoordinatorCannotWrite(d.ID, d.Partition))
		return
	}
	for _, s := range slices.Backward(d.replication.Stalls) {
		hasRebalanced := len(d.rebalances) > 0 && d.rebalances[0].StartedAt > s.Until-replicaLagLimit
		if s.Follower != kafka.NoNode && d.Now-s.Until < 2*replicaLagLimit && hasRebalanced {
			d.NotChecked("whether the coordinator keeps up", fmt.Sprintf("broker %d has just fallen out of the ISR of %s, and the group has rebalanced",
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
