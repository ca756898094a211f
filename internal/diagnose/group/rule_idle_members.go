package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "idleMembers", Rank: 330,
	Needs: engine.Members,
	Was:   "had idle members",
	Check: (*diagnosis).checkIdleMembers,
	Manual: engine.Manual{
		Stage:       engine.Progress,
		Meaning:     "Some members have nothing to consume.",
		Evidence:    "The group has more members than partitions.",
		Confirm:     "`kafka-consumer-groups.sh --describe --members` shows members without partitions.",
		Fix:         "To increase throughput, add partitions rather than members.",
		FalseAlarms: "The idle members may be intended as standbys.",
	},
})

func (d *diagnosis) checkIdleMembers() {
	if b := d.balance(); b.idle != nil && len(d.Members) > b.total {
		d.addLazily(engine.Finding{Severity: engine.Info, Members: b.idle}, func() findingText {
			return describeIdleMembers(d.ID, len(b.idle), len(d.Members), b.total)
		})
	}
}

// describeIdleMembers describes a group that has more members than partitions.
func describeIdleMembers(group string, idle, members, partitions int) findingText {
	return findingText{
		Summary: fmt.Sprintf("%d of %d members of %s %s idle, because the group has only %s",
			idle, members, humanize.Name(group), engine.IsOrAre(idle), humanize.Count(partitions, "partition")),
		Remedy: "To increase throughput, add partitions rather than members.",
	}
}
