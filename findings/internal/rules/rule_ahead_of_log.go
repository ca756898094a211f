package rules

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/lag"
)

var _ = define(rule{
	Kind: "aheadOfLog", Stage: Continuity, Rank: 200,
	Needs: Lag,
	Check: (*diagnosis).checkAheadOfLog,
	Manual: manual{
		Meaning:  "The group has committed an offset that does not exist yet.",
		Evidence: "A committed offset exceeds the log end offset.",
		Confirm:  "`kafka-consumer-groups.sh --describe` shows a current offset above the log end offset.",
		Fix:      "Stop the group and reset its offsets. Otherwise `auto.offset.reset` applies.",
	},
})

func (d *diagnosis) checkAheadOfLog() {
	if ahead := d.partitionsWhere(func(p *lag.PartitionLag) bool { return p.Ahead > 0 }); ahead != nil {
		d.add(Finding{Severity: d.unlessDormant(Warning), Partitions: ahead}, describeAheadOfLog(d.ID, d.lag.Ahead, ahead))
	}
}

// describeAheadOfLog describes committed offsets that exceed the log end offsets by a total of ahead.
func describeAheadOfLog(group string, ahead int64, partitions map[string][]int32) wording {
	return wording{
		Summary: fmt.Sprintf("The committed offsets of %s exceed the log end offsets of %s by %d",
			human.Name(group), somePartitions(partitions), ahead),
		Evidence: "The topic was re-created, its log was truncated, or the offsets come from another cluster.",
		Remedy:   "Stop the group and reset its offsets with kafka-consumer-groups.sh. Otherwise auto.offset.reset applies.",
	}
}
