package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "unevenAssignment", Rank: 310,
	Needs:      engine.Members,
	Supersedes: []engine.Kind{"idleMembers"},
	Was:        "had an uneven assignment",
	Check:      (*diagnosis).checkUnevenAssignment,
	Manual: engine.Manual{
		Stage:       engine.Progress,
		Meaning:     "The assignor does not spread the partitions over all members.",
		Evidence:    "Some members are idle while another owns several partitions, as with `range` over small topics.",
		Confirm:     "`kafka-consumer-groups.sh --describe --members` shows the number of partitions per member.",
		Fix:         "Use an assignor that balances across topics, such as round-robin, sticky or uniform.",
		FalseAlarms: "An application that joins co-partitioned topics needs this assignment.",
	},
})

func (d *diagnosis) checkUnevenAssignment() {
	if b := d.balance(); b.idle != nil && b.most > 1 && len(bySubscription(d.Members)) == 1 {
		d.add(engine.Finding{Severity: engine.Info, Members: b.idle},
			describeUnevenAssignment(d.ID, len(b.idle), len(d.Members), b.most, d.Assignor))
	}
}

// describeUnevenAssignment describes idle members in a group where another member owns up to most partitions.
func describeUnevenAssignment(group string, idle, members, most int, assignor string) findingText {
	d := findingText{Summary: fmt.Sprintf("%d of %d members of %s %s idle, while one member owns %d partitions",
		idle, members, humanize.Name(group), engine.IsOrAre(idle), most)}
	if assignor == "range" {
		d.Evidence = "The range assignor divides each topic separately, so the first members get the partitions of small topics."
		d.Remedy = "Use an assignor that balances across topics, such as round-robin, sticky or uniform."
	}
	return d
}
