package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "offsetOutOfRange", Rank: 135, Problem: engine.LossProblem, LooksBack: true, Symptom: skipping,
	Needs: engine.OffsetEvents,
	Was:   "discarded a committed offset",
	Check: (*diagnosis).checkOffsetOutOfRange,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "A member discarded its offset and resumed further ahead, so messages were skipped.",
		// The distance is an upper bound, because it includes the first batch that the member then processed.
		Evidence: "A member committed -1, as KafkaJS does after `OFFSET_OUT_OF_RANGE`. The finding becomes critical " +
			"if the next commit is higher than the discarded offset.",
		Confirm: "The client's log shows `OFFSET_OUT_OF_RANGE`, or \"Offset out of range, resetting to default offset\".",
		Fix: "Recover the messages from their source. Only if some of them are still in the log, reset the group to the earliest " +
			"offset. Increase the topic's retention, or speed up the consumer.",
		FalseAlarms: "An application that seeks to the log end on purpose may commit -1 too.",
		Limits: "Other clients reset their position without committing -1. Their skipped messages are reported as " +
			"`messagesLost` instead.",
	},
})

func (d *diagnosis) checkOffsetOutOfRange() {
	d.addEvent(groups.OffsetsInvalidated, func(e *groups.OffsetEvent, f *engine.Finding) findingText {
		if f.Confidence = rebalance.Likely; e.Distance > 0 {
			f.Severity = engine.Critical
		} else if e.To >= 0 { // it resumed at or before the discarded offset
			f.Severity = engine.Info
		}
		text := wording.OffsetsInvalidated(d.ID, changeOf(e))
		if d.wasResetAfter(e.Last, lag.Partition{Topic: e.Topic, Number: e.Partition}, e.To) {
			return d.asHistory(f, text)
		}
		if e.Distance > 0 {
			text.Remedy = engine.JoinSentences("Recover the messages from their source.", d.adviseOnRemainingMessages(e),
				"To prevent this, increase the topic's retention or speed up the consumer.")
		}
		return text
	})
}

// adviseOnRemainingMessages returns the step that reads the skipped messages that Kafka has not deleted yet, or "" if there are none.
func (d *diagnosis) adviseOnRemainingMessages(e *groups.OffsetEvent) string {
	name := humanize.Partition(e.Topic, e.Partition)
	p := d.measuredLog(lag.Partition{Topic: e.Topic, Number: e.Partition})
	// If the log still has the discarded offset, the earliest offset is before messages that were consumed.
	return engine.Offer(engine.Step{Text: "To read those that remain, stop the group and reset " + name +
		" to the earliest offset, which also repeats " +
		"the later messages."},
		engine.OnlyIf(p != nil && e.From < p.Start, "Check with kafka-get-offsets.sh which of them "+name+" still has."),
		engine.OnlyIf(p != nil && p.Start < e.To, "")).Text
}
