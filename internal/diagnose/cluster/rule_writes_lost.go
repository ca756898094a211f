package cluster

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
)

var _ = defineForBroker(rule{
	Kind: "writesLost", Place: rootcause.InCluster, Rank: 106, Problem: engine.LossProblem,
	Needs: engine.Health, Alert: engine.Alerting{IsAlwaysSent: true, SparesPartitions: true}, Was: "had messages discarded by an election",
	Check: (*diagnosis).checkWritesLost,
	Manual: engine.Manual{
		Meaning: "In the last 30 min, an election has discarded messages that this broker had accepted as their leader. This is " +
			"critical if they had been committed.",
		Evidence:    "Its log [reached further](message-loss.md#lost-writes) than its epoch does in the new leader's log.",
		Confirm:     "The broker logs `Truncating` for these partitions when it returns.",
		Fix:         "Resend the messages from their source. Use `acks=all`, and avoid unclean elections.",
		FalseAlarms: "A producer with `acks=all` resends uncommitted messages, and a log does not record `acks`.",
		Limits:      "The count is a lower bound, so no finding does not prove that nothing was lost.",
	},
})

func (d *diagnosis) checkWritesLost() {
	lost := readings.DiscardedOf(d.cluster.Readings[d.broker()], d.Now)
	if lost == nil {
		return
	}
	f := engine.Finding{Severity: engine.Warning, Since: lost.Since, Until: lost.At}
	var ranges []string
	for _, r := range lost.Ranges {
		f.InvolveTopic(r.Topic)
		ranges = append(ranges, describeDiscarded(r))
	}
	const named = 2
	text := wording.Diagnosis{
		Summary: fmt.Sprintf("An election discarded at least %s that %s had accepted, in %s",
			humanize.Count(lost.Messages, "message"), d.Subject, humanize.Count(lost.Partitions, "partition")),
		Impact:   "They are lost if their producers use acks=0 or acks=1. A producer with acks=all resends them.",
		Evidence: "They had not been replicated when the leader changed: " + humanize.And(ranges[:min(len(ranges), named)]) + ".",
		Remedy:   "Check the producers' acks. Unless that is all, resend those messages from their source, and set acks=all.",
	}
	if len(ranges) > named {
		text.Detail = "Others include " + humanize.And(ranges[named:]) + "."
	}
	if slices.ContainsFunc(lost.Ranges, func(r readings.DiscardedRange) bool { return r.MayBeUnclean }) {
		text.Impact = "The new leader was not known to be in sync, so they may be lost even with acks=all."
		text.Remedy = "Compare those offsets with the messages' source, and resend what is missing."
	}
	if lost.Committed > 0 {
		f.Severity, f.Pending = engine.Critical, engine.LastedPending
		text.Impact = fmt.Sprintf("At least %d had been committed, so no producer resends them, and consumers may have read them.", lost.Committed)
		text.Evidence = "The new leader lacks " + humanize.And(ranges[:min(len(ranges), named)]) + "."
		text.Remedy = "Resend those messages from their source."
		if d.cluster.isDown(d.broker()) {
			text.Remedy = "Copy these partitions' directories before the broker starts, which truncates them. " + text.Remedy
		}
	}
	d.Add(f, text)
}

func describeDiscarded(r readings.DiscardedRange) string {
	if r.First == r.Last {
		return fmt.Sprintf("offset %d of %s", r.First, humanize.Partition(r.Topic, r.Partition))
	}
	return fmt.Sprintf("offsets %d to %d of %s", r.First, r.Last, humanize.Partition(r.Topic, r.Partition))
}
