package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// PredictedOutage is a loss of availability that a planned change would cause.
type PredictedOutage struct {
	Kind       string  // as the HTTP API names it
	Partitions int     // the number of affected partitions
	Until      *string // the step that ends the outage, or nil if no step does
	// Listed holds the partition numbers of some or all of the affected partitions.
	Listed []int32
	// Groups is the number of groups in each partition of __consumer_offsets, or nil if some groups are not known.
	Groups map[int32]int
}

// OutageSummary returns a message stating what will be unavailable, for how long, and which requests will fail.
func OutageSummary(o PredictedOutage) string {
	partitions, until := humanize.Count(o.Partitions, "partition"), "permanently"
	if o.Until != nil {
		until = "until " + humanize.Escape(*o.Until)
	}
	switch o.Kind {
	case "quorumLost":
		return fmt.Sprintf("the controller quorum will be without a majority %s: leader elections, ISR changes and "+
			"all other metadata changes will stop", until)
	case "leaderless":
		return fmt.Sprintf("%s will be offline %s: produce and fetch requests will fail", partitions, until)
	case "noCoordinator":
		return fmt.Sprintf("%s will be without a coordinator %s: heartbeats and offset commits will fail",
			o.affectedGroups(), until)
	case "underMinIsr":
		return fmt.Sprintf("%s will be below min.insync.replicas %s: producers with acks=all will fail, "+
			"and consumers will receive no new records (Kafka 3.7+)", partitions, until)
	case "coordinatorUnderMinIsr":
		return fmt.Sprintf(
			"the offsets partitions of %s will be below min.insync.replicas %s: offset commits and rebalances will fail",
			o.affectedGroups(), until)
	case "reassignmentWaits":
		return fmt.Sprintf("the reassignment of %s will be stalled %s: the old replicas stay", partitions, until)
	}
	return fmt.Sprintf("%s: %s %s", humanize.Escape(o.Kind), partitions, until) // a kind that a later release added
}

// affectedGroups returns a phrase for the groups that are stored in the affected __consumer_offsets partitions. The
// phrase includes their number if all of them are known.
func (o *PredictedOutage) affectedGroups() string {
	if o.Groups == nil || len(o.Listed) < o.Partitions {
		return "groups"
	}
	n := 0
	for _, partition := range o.Listed {
		n += o.Groups[partition]
	}
	if n == 0 { // only a group that is created there will notice
		return "new groups"
	}
	return humanize.Count(n, "group")
}
