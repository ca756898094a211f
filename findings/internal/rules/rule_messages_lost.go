package rules

import (
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/lag"
)

var _ = define(rule{
	Kind: "messagesLost", Stage: Continuity, Rank: 130,
	Needs: Lag,
	Check: (*diagnosis).checkMessagesLost,
	Manual: manual{
		Meaning:     "Kafka deleted messages before the group committed past them.",
		Evidence:    "The log start offset passed the committed offset.",
		Confirm:     "`kafka-get-offsets.sh --time earliest` returns a higher offset than the group's current offset.",
		Fix:         "Recover the messages from their source. If retention deleted them, increase it to stop further loss.",
		FalseAlarms: "A consumer may have processed the messages without committing them.",
	},
})

func (d *diagnosis) checkMessagesLost() {
	if lost := d.partitionsWhere(func(p *lag.PartitionLag) bool { return p.Lost > 0 }); lost != nil {
		d.add(Finding{Severity: d.unlessDormant(Critical), Partitions: lost}, describeMessagesLost(d.ID, d.lag.Lost, lost))
	}
}

// describeMessagesLost describes messages that retention deleted before the group committed them.
func describeMessagesLost(group string, messages int64, partitions map[string][]int32) wording {
	return wording{
		Summary: "Kafka deleted " + human.Count(messages, "message") + " in " + somePartitions(partitions) + " before " +
			human.Name(group) + " committed past them",
		Evidence: "The log start offset passed the committed offset.",
		Remedy:   "Recover the messages from their source. If retention deleted them, increase it to stop further loss.",
	}
}
