package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "retentionRisk", Rank: 260,
	Needs: engine.Lag,
	Was:   "was at risk of losing messages to retention{for}",
	Check: (*diagnosis).checkRetentionRisk,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "Retention may soon delete messages that the group has not consumed.",
		Evidence: "At the current rates, retention will start to delete the group's unconsumed messages within 24 h. " +
			"This is not reported if the group's offsets will expire before then.",
		Confirm: "Compare the group's lag with the topic's `retention.ms` and `retention.bytes`.",
		Fix: "Increase the topic's retention until the group has caught up. If the messages' timestamps have already " +
			"expired when they are written, correct the timestamps instead.",
		FalseAlarms: "The forecast assumes that the rates stay the same. Kafka deletes only whole segments, so the loss " +
			"may come later.",
	},
})

func (d *diagnosis) checkRetentionRisk() {
	isNear := func(p *lag.PartitionLag) bool {
		isLosing := p.Lost > 0 && d.lag.At-cmp.Or(p.LastLoss.Until, d.lag.At) <= lag.LossQuietPeriod // messagesLost reports that
		return p.LossIn != lag.None && p.LossIn < forecastHorizon && !isLosing
	}
	if d.partitionsWhere(isNear) == nil {
		return
	}
	e := d.expiring()
	isAtRisk := func(p *lag.PartitionLag) bool {
		expiresFirst := !e.isIntended && e.partitions.Contains(p.Topic, p.Number) && e.lastIn <= p.LossIn
		return isNear(p) && !expiresFirst
	}
	atRisk := d.partitionsWhere(isAtRisk)
	if atRisk == nil {
		return
	}
	text := describeRetentionRisk(d.ID, atRisk, d.lag.LossIn)
	if backdated := d.partitionsWhere(func(p *lag.PartitionLag) bool { return isAtRisk(p) && d.expiresOnArrival(p) }); backdated != nil {
		text.Evidence = "In " + engine.SomePartitions(backdated) + ", messages are written with timestamps that are already older than the retention."
		text.Remedy = correctTimestamps + " That protects only new messages, so consume the backlog now."
	}
	d.add(engine.Finding{Severity: d.unlessDormant(engine.Warning), Confidence: rebalance.Likely, Partitions: atRisk, IsConsequence: true}, text)
}

// firstKafkaRelease is the start of 2011 in Unix milliseconds. No message was written earlier, whatever its timestamp says.
const firstKafkaRelease = 1_293_840_000_000

// expiresOnArrival reports whether a partition's messages have timestamps that are beyond its retention when they are written.
func (d *diagnosis) expiresOnArrival(p *lag.PartitionLag) bool {
	retention := d.Configs.Retention(p.Topic, leaderOf(d.Topics, p.Partition)).Ms
	// Backdated is unknown if no message has arrived while the tracker was watching.
	predatesKafka := p.Age.ByTimestamp && d.Now-p.Age.Likely < firstKafkaRelease
	return retention > 0 && (p.Backdated >= retention || predatesKafka)
}

// describeRetentionRisk describes partitions in which retention may delete unconsumed messages in inMs.
func describeRetentionRisk(group string, partitions map[string][]int32, inMs int64) findingText {
	return findingText{
		Summary: humanize.Name(group) + " may lose messages in " + engine.SomePartitions(partitions) + " to retention " + wording.FromNow(inMs),
		Remedy:  "Increase the topic's retention.ms or retention.bytes until the group has caught up.",
	}
}
