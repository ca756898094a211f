package score

import (
	"slices"
	"time"
)

// This file grades the faults that have Truth.Spreads, whose effects appear in the groups of other scenarios.

// spreadingAt returns the faults that may affect every group at the given time, in the order of the manifest.
func spreadingAt(faults []subjectFault, at time.Time) []subjectFault {
	return slices.DeleteFunc(slices.Clone(faults), func(f subjectFault) bool {
		isCurrent := f.contains(at) || f.contains(at.Add(-staleness)) // a fault that is never repaired outlasts the workload
		return !f.Spreads || !isCurrent
	})
}

// isTrueAt reports whether a term is true of the scenario's group at the given time, because of its own fault or another one.
func (j *judge) isTrueAt(term string, at time.Time) bool {
	return j.isTrue(term) || j.isEffectAt(term, at)
}

func (j *judge) isEffectAt(term string, at time.Time) bool {
	return slices.ContainsFunc(spreadingAt(j.faults, at), func(f subjectFault) bool { return f.isTrue(term) })
}

// isDisturbedIn reports whether a fault in the given place may affect the scenario's group at the given time.
func (j *judge) isDisturbedIn(place string, at time.Time) bool {
	return slices.ContainsFunc(spreadingAt(j.faults, at), func(f subjectFault) bool { return slices.Contains(f.Places, place) })
}

// covers reports whether a notification or an incident about s is about the truth's Subject. A fault that spreads through the whole
// cluster may show in any of its brokers first.
func (t *Truth) covers(s Subject) bool {
	return s == t.Subject || t.Spreads && t.Subject == WholeCluster && s.Kind == brokerKind
}

// sourceAt returns the group of the scenario whose fault began last, among those that spread at the given time, or "".
func sourceAt(faults []subjectFault, at time.Time) string {
	current := spreadingAt(faults, at)
	if len(current) == 0 {
		return ""
	}
	return slices.MaxFunc(current, func(a, b subjectFault) int { return a.From.Compare(b.From) }).group
}

// moveEffects gives each alert about a group that begins during a fault that spreads to that fault's scenario, where it counts as a
// notification about the wrong subject.
func moveEffects(observed map[string]*observation, faults []subjectFault) {
	moved := make(map[string][]notification)
	for group, o := range observed {
		sources := make(map[string]string) // by alert ID
		o.notifications = slices.DeleteFunc(o.notifications, func(n notification) bool {
			if _, isKnown := sources[n.ID]; !isKnown {
				sources[n.ID] = sourceAt(faults, n.at)
			}
			source := sources[n.ID]
			isEffect := n.Group != "" && source != "" && source != group
			if isEffect {
				moved[source] = append(moved[source], n)
			}
			return isEffect
		})
		o.mentions = slices.DeleteFunc(o.mentions, func(n notification) bool { return sourceAt(faults, n.at) != "" })
	}
	for group, effects := range moved {
		o := observed[group]
		o.notifications = slices.SortedStableFunc(slices.Values(slices.Concat(o.notifications, effects)), byTime)
	}
}
