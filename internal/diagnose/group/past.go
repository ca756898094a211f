package group

import (
	"slices"
	"sort"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/rebalance"
)

// past diagnoses the group as of earlier times, from what its retained records show. It returns the observations that have a
// finding.
func (d *diagnosis) past() (found []incident.Observation) {
	for _, at := range d.eventTimes() {
		if then := d.asOf(at); then.runLookingBack() {
			then.FinishPast()
			found = append(found, then.observation())
		}
	}
	for _, p := range d.baseline.Pauses {
		if then := d.asOf(p.Until); then.addPause(&p) {
			then.FinishPast()
			found = append(found, then.observation())
		}
	}
	return found
}

// eventTimes returns the times at which a rule that looks back may have had a new finding, oldest first.
func (d *diagnosis) eventTimes() (times []int64) {
	for i := 0; i+evictionDepartures <= len(d.rebalances); i++ {
		times = append(times, d.rebalances[i].StartedAt)
	}
	for i := range d.events {
		times = append(times, min(d.events[i].Last+rejoinWait, d.Now))
	}
	for _, t := range d.Takeovers {
		times = append(times, t.Last)
	}
	slices.Sort(times)
	return slices.Compact(times)
}

// asOf returns the facts that records had shown by a past time. It has no lag and no committed offsets.
func (d *diagnosis) asOf(at int64) *diagnosis {
	newer := sort.Search(len(d.rebalances), func(i int) bool { return d.rebalances[i].StartedAt <= at })
	isOmitted := func(e groups.OffsetEvent) bool {
		// Only the rates at the time would tell a member's rewind from the few messages that any rebalance repeats.
		return e.Last > at || e.Kind == groups.OffsetsRewound && e.HadMembers && !e.Oscillates()
	}
	then := &diagnosis{
		Shared: d.Shared, Subject: d.Subject, Group: d.Group, baseline: d.baseline,
		rebalances: d.rebalances[newer:], settings: d.settings, surroundings: d.surroundings,
		events: slices.DeleteFunc(slices.Clone(d.events), isOmitted),
	}
	then.Now, then.Configs = at, brokerconfig.Configs{} // the brokers' settings may have changed since
	return then
}

// runLookingBack checks the rules that look back, and reports whether any has a finding.
func (d *diagnosis) runLookingBack() bool {
	for _, r := range rules.All() {
		if r.LooksBack {
			d.Rule = &r.Rule
			r.Check(d)
		}
	}
	return len(d.Findings) > 0
}

// addPause reports a past pause as the finding that a running instance would have had, unless it was the group's habit.
func (d *diagnosis) addPause(p *baseline.Pause) bool {
	if e := d.baseline.Expect(p.Topic, p.From, !p.WasEmpty); p.Until-p.From < e.Normal || e.Habit == baseline.Scheduled {
		return false
	}
	d.Rule = anyStall.Rule()
	if p.WasEmpty {
		d.Rule = engine.Kind("noConsumers").Rule()
	}
	f := engine.Finding{
		Severity: engine.Critical, Confidence: rebalance.Likely, Partitions: partitions{p.Topic: p.Partitions}, Since: p.From, Until: p.Until,
	}
	d.add(f, describePause(d.ID, f.Partitions, measure.Exact(p.Until-p.From), p.Usual, p.WasEmpty))
	return true
}
