package rules

import "github.com/kraftside/kraftside/internal/facts/subject"

var reassignmentBlocked = define(rule{
	Kind: "reassignmentBlocked", About: subject.Cluster, Stage: Infrastructure, Place: inCluster, Rank: 8,
	Needs: Health, Was: "had a blocked reassignment{for}",
	Check: (*diagnosis).checkReassignmentBlocked,
	Manual: manual{
		Meaning: "A reassignment waits for a broker that is down or unregistered.",
		Confirm: "`kafka-reassign-partitions.sh --list` shows the new replicas.",
		Fix:     "Start that broker, or cancel the reassignment.",
	},
})

func (d *diagnosis) checkReassignmentBlocked() {
	if waiting := &d.cluster.Waiting; waiting.Count > 0 {
		d.add(Finding{Severity: Warning}, findingText{
			Summary: describePartitions(waiting, "is being reassigned to a broker that is down", "are being reassigned to a broker that is down"),
			Remedy:  "Start that broker, or cancel the reassignment.",
		})
	}
}
