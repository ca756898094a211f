package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

var _ = define(rule{
	Kind: "coordinatorUnavailable", Place: inCluster, Rank: 10, Problem: engine.ProgressProblem,
	Needs: engine.Metadata, IsOutageEffect: true,
	Supersedes: stalls,
	Was:        "had no coordinator{for}",
	Check:      (*diagnosis).checkCoordinatorUnavailable,
	Manual: engine.Manual{
		Stage:    engine.Availability,
		Meaning:  "The group has no coordinator, so its members cannot join or commit.",
		Evidence: "The group's `__consumer_offsets` partition has no leader.",
		Confirm:  "`kafka-topics.sh --describe --topic __consumer_offsets --unavailable-partitions` lists the partition.",
		Fix:      "Bring one of the partition's replicas back online. `kraftside status` names the brokers that are down.",
	},
})

func (d *diagnosis) checkCoordinatorUnavailable() {
	if d.Coordinator == kafka.NoNode && !d.mayHaveCoordinator() {
		d.add(engine.Finding{Severity: d.ifActive(engine.Critical), CoversSubject: true}, describeCoordinatorUnavailable(d.ID, d.Partition))
	}
}

// mayHaveCoordinator reports whether a group without a known coordinator may still have one. Only the metadata of
// __consumer_offsets proves the opposite, and a polled cluster may hide that topic.
func (d *diagnosis) mayHaveCoordinator() bool {
	_, visible := d.Topics.ByName(kafka.OffsetsTopic)
	return d.Polled && !visible
}

// describeCoordinatorUnavailable describes a group whose __consumer_offsets partition has no leader.
func describeCoordinatorUnavailable(group string, partition int32) findingText {
	return findingText{
		Summary:  humanize.Name(group) + " has no coordinator, so members cannot join or commit offsets",
		Evidence: fmt.Sprintf("Partition %d of __consumer_offsets has no leader.", partition),
		Remedy:   "Bring one of that partition's replicas back online. kraftside status names the brokers that are down.",
	}
}
