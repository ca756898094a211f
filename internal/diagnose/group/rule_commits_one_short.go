package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "commitsOneShort", Rank: 210, Problem: engine.ProgressProblem, Symptom: stalled, NamesCause: true,
	Needs:      engine.Members | engine.Backlog,
	Supersedes: stalls,
	Was:        "stayed one message behind{for}",
	Check:      (*diagnosis).checkCommitsOneShort,
	Manual: engine.Manual{
		Stage: engine.Progress,
		Meaning: "The application commits the offset of the last processed message instead of the next offset, or it " +
			"is stalled on that last message.",
		Evidence: "The group consumes at least two partitions, and all of them are stalled with a lag of exactly 1.",
		Confirm:  "Check whether the last message of each partition has been processed.",
		Fix:      "Commit the processed offset plus 1.",
	},
})

func (d *diagnosis) checkCommitsOneShort() {
	s := d.stalled(func(p *lag.PartitionLag) bool { return p.Messages == 1 && p.Note == "" })
	if d.Type == groups.Share || len(s.at) < 2 || len(s.at) < len(slices.Collect(d.lagging)) {
		return
	}
	f := s.finding(d.byDuration("the stall", s.lasted, stallWarning, never))
	f.Confidence, f.Messages = rebalance.Likely, measure.Value{} // the messages may have been processed
	f.CoversSubject = true
	d.add(f, describeCommitsOneShort(d.ID, len(s.at)))
}

// describeCommitsOneShort describes a group whose lag stays at exactly one message in all of its partitions.
func describeCommitsOneShort(group string, partitions int) findingText {
	return findingText{
		Summary: fmt.Sprintf("%s stays exactly one message behind in each of its %d partitions: either it commits one offset short, "+
			"or it is stalled on the last message", humanize.Name(group), partitions),
		Remedy: "Check whether the last messages were processed. If they were, commit the processed offset plus 1.",
	}
}
