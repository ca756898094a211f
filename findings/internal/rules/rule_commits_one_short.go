package rules

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/measure"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "commitsOneShort", Stage: Progress, Rank: 210, Problem: progress,
	Needs: Members | Backlog, Replaces: stalls,
	Check: (*diagnosis).checkCommitsOneShort,
	Manual: manual{
		Meaning:     "The application commits the offset of the last processed message instead of the next offset.",
		Evidence:    "All of two or more partitions are stalled with a lag of exactly 1.",
		Confirm:     "Restart a member. It receives the last message of each partition again.",
		Fix:         "Commit the processed offset plus 1.",
		FalseAlarms: "Members that are stuck on the last message of every partition look the same.",
	},
})

func (d *diagnosis) checkCommitsOneShort() {
	s := d.stalled(func(p *lag.PartitionLag) bool { return p.Messages == 1 && p.Note == "" })
	if d.Type == groups.Share || len(s.at) < 2 || len(s.at) < len(slices.Collect(d.lagging)) {
		return
	}
	f := s.finding(d.byDuration("the stall", s.lasted, stallWarning, never))
	f.Confidence, f.Messages = rebalance.Likely, measure.Value{} // the messages have probably been processed
	d.add(f, describeCommitsOneShort(d.ID, len(s.at)))
}

// describeCommitsOneShort describes a group whose lag stays at exactly one message in all of its partitions.
func describeCommitsOneShort(group string, partitions int) wording {
	return wording{
		Summary:  human.Name(group) + " probably commits one offset short, so it repeats a message after every rebalance",
		Evidence: fmt.Sprintf("The lag stays at exactly 1 in each of its %d partitions.", partitions),
		Remedy:   "Commit the offset of the next message, which is the processed offset plus 1.",
	}
}
