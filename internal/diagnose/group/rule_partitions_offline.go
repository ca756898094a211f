package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "partitionsOffline", Place: inCluster, Rank: 20, Problem: engine.ProgressProblem,
	Needs: engine.State | engine.Metadata, IsOutageEffect: true,
	Supersedes: append([]engine.Kind{"commitsOneShort"}, missingCommits...),
	Was:        "could not consume partitions without a leader{for}",
	Check:      (*diagnosis).checkPartitionsOffline,
	Manual: engine.Manual{
		Stage:    engine.Availability,
		Meaning:  "The group cannot consume a partition, because no broker serves it.",
		Evidence: "A consumed partition has no leader.",
		Confirm:  "`kafka-topics.sh --describe --unavailable-partitions` lists the partition.",
		Fix:      "Bring an in-sync replica back online. `kraftside status` names the brokers that are down.",
	},
})

func (d *diagnosis) checkPartitionsOffline() {
	if offline := d.unavailable().offline; offline != nil {
		d.add(engine.Finding{Severity: d.ifActive(engine.Critical), Partitions: offline.Sorted()}, describePartitionsOffline(d.ID, offline))
	}
}

// describePartitionsOffline describes consumed partitions that have no leader.
func describePartitionsOffline(group string, partitions map[string][]int32) findingText {
	return findingText{
		Summary: humanize.Name(group) + " cannot consume " + engine.SomePartitions(partitions) + ", because there is no leader",
		Remedy:  "Bring an in-sync replica back online. kraftside status names the brokers that are down.",
	}
}
