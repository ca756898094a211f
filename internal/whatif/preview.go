package whatif

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// Kafka 3.7 to 3.9 have a preview of the consumer protocol (KIP-848), which is disabled by default. Its coordinator
// compares replica racks as well as topic IDs and partition counts, and Kafka supports no upgrade from it.

// inPreview adjusts a prediction for a consumer group whose coordinator runs Kafka 3.x. It takes and returns the
// prediction so far, and whether the plan affects the group.
func (w *walk) inPreview(out *Prediction, concerned bool) (*Prediction, bool) {
	if w.g.Type != groups.Consumer || !w.hasMembers() && w.g.LastAnomaly == nil { // 3.7's member records are anomalies
		return out, concerned
	}
	levels := w.p.coordinatorLevels(w.g.Partition)
	if levels[0] == 0 || levels[0] > newest39 {
		return out, concerned
	}
	if levels[len(levels)-1] > newest39 {
		return &Prediction{
			Bump: Certain, Min: 1, Max: len(w.g.Members) + 1, Reason: wording.PlanHashNotStored,
			Why: []string{wording.PlanPreviewNotUpgradable, wording.PlanLeavePreview},
		}, true
	}
	own := &Prediction{Bump: IfHeartbeatFallsInside, Reason: wording.PlanHashNotStored}
	for i := range w.p.steps {
		changed := false
		for _, name := range w.topics() {
			withRacks, without := w.p.timeline(timelineKey{name, false}), w.p.timeline(timelineKey{name, true})
			if withRacks.at[i+1] != withRacks.at[i] && without.at[i+1] == without.at[i] {
				changed, own.Why = true, addAll(own.Why, w.p.steps[i].reasons(name))
			}
		}
		if changed {
			own.Max++
		}
	}
	if own.Max == 0 {
		return out, concerned
	}
	own.Why = add(own.Why, wording.PlanPreviewComparesRacks)
	if concerned && out.Bump != No {
		out.Max, out.Why = out.Max+own.Max, addAll(out.Why, own.Why)
		return out, true
	}
	return own, true
}
