package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
)

var _ = define(rule{
	Kind: "offsetsRemoved", Rank: 190,
	Needs: engine.Members | engine.OffsetEvents,
	Was:   "lost committed offsets",
	Check: (*diagnosis).checkOffsetsRemoved,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "The group restarted without its committed offsets, so `auto.offset.reset` applied.",
		Evidence: "The offsets expired or were deleted while the group had no members. Kafka writes the same records " +
			"in both cases, so kraftside cannot say which happened, unless the offsets were removed together with their " +
			"topic.",
		Confirm:     "Compare the time for which the group was empty with `offsets.retention.minutes`.",
		Fix:         "If the group or one of its partitions stays idle for that long, raise `offsets.retention.minutes`.",
		FalseAlarms: "Offsets that were deleted on purpose are reported too.",
	},
})

func (d *diagnosis) checkOffsetsRemoved() {
	d.addEvent(groups.OffsetsRemoved, func(e *groups.OffsetEvent, _ *engine.Finding) (text findingText) {
		// A group that has members keeps the offsets of its topics, unless a topic is deleted.
		switch {
		case e.HadMembers:
		case d.surroundings.wasDeleted(e):
			text = wording.OffsetsGoneWithTopic(d.ID, changeOf(e))
			text.Summary += ", so auto.offset.reset applies to the re-created topic"
			text.Remedy = "Check its auto.offset.reset. With latest, the group skips what was written to that topic before it started."
		default:
			text = describeOffsetsRemoved(d.ID, changeOf(e))
		}
		return text
	})
}

// describeOffsetsRemoved describes a group that restarted after its committed offsets had been removed.
func describeOffsetsRemoved(group string, c wording.OffsetChange) findingText {
	return findingText{
		Summary: "Offsets of " + humanize.Name(group) + " expired or were deleted while it had no members, so " +
			"auto.offset.reset applies to those partitions",
		Evidence: c.Evidence(),
		Remedy: "Check its auto.offset.reset. With latest, the group skips the messages written since its last commit. " +
			"If the group or one of its partitions stays idle for longer than offsets.retention.minutes, raise that broker setting.",
	}
}
