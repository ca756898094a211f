package diagnose

import "github.com/kraftside/kraftside/internal/text/humanize"

var _ = define(rule{
	Kind: "partitionsOffline", Stage: Availability, Place: inCluster, Rank: 20, Problem: progress,
	Needs: State | Metadata, Overlaps: Cluster, Explains: append([]Kind{"commitsOneShort"}, missingCommits...),
	Check: (*diagnosis).checkPartitionsOffline,
	Manual: manual{
		Meaning:  "The group cannot consume a partition, because no broker serves it.",
		Evidence: "A consumed partition has no leader.",
		Confirm:  "`kafka-topics.sh --describe --unavailable-partitions` lists the partition.",
		Fix:      "Bring an in-sync replica back online. `kraftside status` names the brokers that are down.",
	},
})

func (d *diagnosis) checkPartitionsOffline() {
	if offline := d.unavailable().offline; offline != nil {
		d.add(Finding{Severity: d.ifActive(Critical), Partitions: offline.sorted()}, describePartitionsOffline(d.ID, offline))
	}
}

// describePartitionsOffline describes consumed partitions that have no leader.
func describePartitionsOffline(group string, partitions map[string][]int32) findingText {
	return findingText{
		Summary: humanize.Name(group) + " cannot consume " + somePartitions(partitions) + ", because there is no leader",
		Remedy:  "Bring an in-sync replica back online. kraftside status names the brokers that are down.",
	}
}
