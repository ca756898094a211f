package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "commitsEveryMessage", Rank: 305,
	Needs: engine.Members,
	Was:   "committed after every message",
	Check: (*diagnosis).checkCommitsEveryMessage,
	Manual: engine.Manual{
		Stage:   engine.Progress,
		Meaning: "The group commits after every message. If it waits for each commit, the coordinator's latency limits its throughput.",
		Evidence: "At least 100 commits advanced an offset by exactly 1, and so did the last commit of every active partition. " +
			"Not reported while the group keeps up.",
		Confirm: "Compare the client's commit latency with the time that it spends per message.",
		Fix:     "Commit once per batch or on a timer. After a crash, the group then repeats more messages.",
		FalseAlarms: "If processing takes much longer than a commit, the commits are not the bottleneck. " +
			"If the lag is unknown, a commit timer on a quiet topic looks the same.",
		Limits: "This finding needs the offsets topic, because polling does not see individual commits.",
	},
})

// habitualSteps is the number of single steps that a coincidence of traffic and a commit timer does not explain.
const habitualSteps = 100

func (d *diagnosis) checkCommitsEveryMessage() {
	isBehind := func(p *lag.PartitionLag) bool { return isWorkingOff(p) && timeLag(p).Reaches(behindWarning) }
	var steps int64
	for i := range d.offsets {
		if o := &d.offsets[i]; d.Now-o.UnchangedSince-d.clockBehind <= minute {
			if steps += int64(o.SingleSteps); o.SingleSteps == 0 {
				return
			}
		}
	}
	if steps >= habitualSteps && (d.lag == nil || d.partitionsWhere(isBehind) != nil) {
		d.addLazily(engine.Finding{Severity: engine.Info, Confidence: rebalance.Likely}, func() findingText {
			return describeCommitsEveryMessage(d.ID, steps, d.Clients(d.Members...).Identify())
		})
	}
}

func describeCommitsEveryMessage(group string, steps int64, libraries clients.Set) findingText {
	text := findingText{
		Summary:  humanize.Name(group) + " commits after every message, which adds a round trip to each message if it waits for the commit",
		Evidence: "Each of its last " + humanize.Count(steps, "commit") + " of a partition advanced the offset by 1.",
		Remedy:   "If a commit takes about as long as processing a message, commit once per batch or on a timer.",
	}
	if libraries == clients.KafkaGo { // its Reader commits synchronously by default
		text.Remedy = "If a commit takes about as long as processing a message, set CommitInterval, which makes commits periodic."
	}
	return text
}
