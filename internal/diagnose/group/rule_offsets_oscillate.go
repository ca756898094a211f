package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
)

var _ = define(rule{
	Kind: "offsetsOscillate", Rank: 160, LooksBack: true, Symptom: repeating,
	Needs: engine.OffsetEvents,
	Was:   "had an offset that kept going backward{for}",
	Check: (*diagnosis).checkOffsetsOscillate,
	Manual: engine.Manual{
		Stage:   engine.Continuity,
		Meaning: "A partition's committed offset keeps going back, as when two consumers commit to it.",
		Evidence: "One partition's offset went backward at least 3 times without a rebalance in between. The finding " +
			"is only informational if all of that happened within a few seconds, or if it has not happened for 5 min.",
		Confirm: "Run `kafka-consumer-groups.sh --describe` repeatedly. The current offset alternates between two " +
			"positions.",
		Fix:         "Look for a second job that uses the `group.id`.",
		FalseAlarms: "One application that commits out of order looks the same.",
	},
})

func (d *diagnosis) checkOffsetsOscillate() {
	d.addEvent(groups.OffsetsRewound, func(e *groups.OffsetEvent, f *engine.Finding) (text findingText) {
		if !e.Oscillates() {
			return text
		}
		f.Confidence, text = rebalance.Likely, wording.OffsetsOscillate(d.ID, changeOf(e), e.Repeats)
		if e.Last-e.First < commitBurst {
			f.Severity = engine.Info
		}
		if d.hasStopped(e) {
			return d.asHistory(f, text)
		}
		return text
	})
}
