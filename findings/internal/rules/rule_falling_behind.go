package rules

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/lag"
)

var _ = define(rule{
	Kind: "fallingBehind", Stage: Progress, Rank: 290,
	Needs: Backlog, Replaces: []Kind{"behind"},
	Check: (*diagnosis).checkFallingBehind,
	Manual: manual{
		Meaning: "The group's lag is growing, although it commits.",
		Evidence: "The group consumes more slowly than producers write. A warning from 1 min of lag. Includes " +
			"partitions that wait while their owner works through another partition's backlog.",
		Confirm:     "Run `kafka-consumer-groups.sh --describe` twice. Both the current offset and the lag grow.",
		Fix:         "Speed up processing, or add members. If every partition already has its own member, add partitions.",
		FalseAlarms: "A burst of traffic that the group later works off looks the same while it lasts.",
	},
})

func (d *diagnosis) checkFallingBehind() {
	if falling, rates, _ := d.inState(lag.FallingBehind); falling != nil {
		canScale := d.Type == groups.Share || len(d.Members) < len(slices.Collect(d.lagging))
		d.add(d.growingLag(falling, rates), describeFallingBehind(d.ID, falling, rates, canScale))
	}
}

// describeFallingBehind describes a group that consumes more slowly than producers write. canScale is set if more members would
// be assigned partitions.
func describeFallingBehind(group string, partitions map[string][]int32, r combinedRates, canScale bool) wording {
	d := wording{
		Summary:  human.Name(group) + " is falling behind in " + somePartitions(partitions) + ", with a lag of " + r.Age.Seconds(),
		Evidence: r.evidence(),
		Remedy:   "Speed up processing, or add partitions. More members alone will not help, because every partition already has its own member.",
	}
	if canScale {
		d.Remedy = "Add members, or speed up processing."
	}
	return d
}
