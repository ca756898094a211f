package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "commitsWithoutMembers", Rank: 350,
	Needs: engine.Commits,
	Was:   "committed offsets without members",
	Check: (*diagnosis).checkCommitsWithoutMembers,
	Manual: engine.Manual{
		Stage:   engine.Progress,
		Meaning: "The group is in use, although it has no members.",
		Evidence: "A group that has never had members has committed in the last 10 min, as Flink and consumers that " +
			"call `assign()` do. Kafka does not know which consumer reads which partition, so the checks of partition " +
			"ownership are listed as `not checked`.",
		Confirm:     "`kafka-consumer-groups.sh --describe` shows offsets that advance, and no consumer IDs.",
		Fix:         "None. This is normal.",
		FalseAlarms: "A one-time offset reset looks the same.",
	},
})

func (d *diagnosis) checkCommitsWithoutMembers() {
	if d.commitsWithoutMembers() {
		d.addLazily(engine.Finding{Severity: engine.Info}, func() findingText {
			return describeCommitsWithoutMembers(d.ID, max(0, d.Now-d.lastCommit()))
		})
		d.NotChecked("whether two consumers read the same partition", "they are not members")
	}
}

// describeCommitsWithoutMembers describes a group that has never had members, and whose last commit is ageMs old.
func describeCommitsWithoutMembers(group string, ageMs int64) findingText {
	return findingText{
		Summary:  humanize.Name(group) + " has no members, but is in use: its last offset commit is " + humanize.Seconds(ageMs) + " old",
		Evidence: "This is normal for Flink and for consumers that call assign(), which commit without joining the group.",
		Detail: "Kafka does not divide partitions among such consumers, so two that assign themselves the same " +
			"partition both receive every message. A one-time offset reset looks the same.",
	}
}
