package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "messagesLost", Rank: 130, Problem: engine.LossProblem, Symptom: skipping,
	Needs: engine.Lag,
	Was:   "had messages deleted before it committed them",
	Check: (*diagnosis).checkMessagesLost,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "Kafka deleted messages before the group committed past them.",
		Evidence: "The log start offset passed the committed offset. The finding becomes a warning 10 min after the group " +
			"has resumed, unless retention is about to overtake it again. It becomes informational after an hour.",
		Confirm:     "`kafka-get-offsets.sh --time earliest` returns a higher offset than the group's current offset.",
		Fix:         "Recover the messages from their source. How to stop further loss depends on the [cause](root-causes.md).",
		FalseAlarms: "A consumer may have processed the messages without committing them.",
	},
})

func (d *diagnosis) checkMessagesLost() {
	var latest *lag.Loss
	for p := range d.lagging {
		if p.Lost > 0 && (latest == nil || p.LastLoss.Until > latest.Until) {
			latest = &p.LastLoss
		}
	}
	if latest == nil {
		return
	}
	var lost partitions
	var count int64
	for p := range d.lagging {
		if p.Lost > 0 && p.LastLoss.Until >= latest.Since-lag.LossQuietPeriod {
			lost.Add(p.Topic, p.Number)
			count += p.Lost - p.LastLoss.Earlier
		}
	}
	// Losses that the group has moved past count only if the tracker saw them.
	f := engine.Finding{Severity: d.unlessDormant(engine.Critical), Partitions: lost, Messages: measure.AtLeast(count), Until: latest.Until}
	text := describeMessagesLost(d.ID, f.Messages, lost)
	if f.Until > 0 && d.lag.At-f.Until > eventWindow {
		f.Severity, f.Partitions = engine.Info, nil // an answer leads with a finding that has partitions
		text.Summary += ". That was " + engine.Ago(latest.DeletedAt)
	}
	d.add(f, text)
}

// isPastLoss reports whether a finding is about a loss that has stopped. Nothing undoes a loss, so its alert would otherwise fire for
// as long as the loss is remembered.
func (d *diagnosis) isPastLoss(f *engine.Finding) bool {
	switch {
	case !incident.IsLoss(f.Kind.Problem()) || f.Until == 0:
		return false
	case f.OffsetEvent != nil:
		return d.Now-d.tookEffect(f.OffsetEvent) > lag.LossQuietPeriod
	case f.Kind == "messagesLost" && d.mayLoseMore():
		return false
	}
	return d.lag != nil && d.lag.At-f.Until > lag.LossQuietPeriod // only a measurement shows that no more was lost
}

// mayLoseMore reports whether retention is about to overtake the group again. Kafka deletes whole segments, which may be far apart.
func (d *diagnosis) mayLoseMore() bool {
	for p := range d.lagging {
		if p.Lost > 0 && p.LossIn != lag.None && p.LossIn <= eventWindow {
			return true
		}
	}
	return false
}

// describeMessagesLost describes messages that retention deleted before the group committed them.
func describeMessagesLost(group string, messages measure.Value, partitions map[string][]int32) findingText {
	return findingText{
		Summary: "Kafka deleted " + messages.Count("message") + " in " + engine.SomePartitions(partitions) + " before " +
			humanize.Name(group) + " committed past them",
		Evidence: "The log start offset passed the committed offset.",
		Remedy:   "Check whether the members had already consumed the deleted messages. If not, recover them from their source.",
	}
}
