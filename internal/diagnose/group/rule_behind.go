package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "behind", Rank: 300, Problem: engine.ProgressProblem, Symptom: slow,
	Needs: engine.Lag | engine.AnyBacklog,
	Was:   "was lagging{for}",
	Check: (*diagnosis).checkBehind,
	Manual: engine.Manual{
		Stage:   engine.Progress,
		Meaning: "The group has a backlog that is not growing.",
		// Until the consumption rate is known, a lag that may exceed 1 min is also not checked.
		Evidence: "The lag is constant or shrinking. A constant time lag of 5 min or more is a warning, unless it is " +
			"[usual](baselines.md#time-lag) for the group. The finding is critical if the lag is far above the usual lag " +
			"and is not shrinking, or if it exceeds the group's `max-lag`.",
		Confirm: "Run `kafka-consumer-groups.sh --describe` twice. The current offset advances, and the lag does not " +
			"grow.",
		Fix: "It depends on the [cause](root-causes.md). More members help only if the members themselves are the bottleneck.",
		FalseAlarms: "An application that delays messages on purpose, other than in a [retry topic](frameworks.md#spring-kafka), is " +
			"reported until its lag has been constant for 15 min.",
	},
})

// backlogWarning is the time lag above which a constant lag is a warning.
const backlogWarning = 5 * minute

// checkBehind reports a backlog that is not growing. It is a problem only if it is unusually old and is not shrinking
// either, or if it misses the group's objective.
func (d *diagnosis) checkBehind() {
	if d.checkObjective() {
		return
	}
	// Until it has seen two commits, the lag tracker cannot tell a constant lag from one that grows, or from a stall.
	if unrated := d.partitionsWhere(func(p *lag.PartitionLag) bool {
		return isUnrated(p) && !timeLag(p).IsBelow(behindWarning)
	}); unrated != nil && !d.Brief {
		d.NotCheckedIn("progress", engine.SomePartitions(unrated), "the consumption rate is not known yet")
	}
	if steady, rates, _ := d.inState(lag.Behind); steady != nil {
		severity := engine.Info
		if rates.Consumed > 0 { // otherwise, the rate is not known yet
			severity = d.lagSeverity(rates.Age, backlogWarning)
		}
		d.addLazily(engine.Finding{Severity: severity, Partitions: steady, Messages: rates.Messages, Persists: d.isFarBehind(rates.Age)},
			func() findingText { return d.withUsualLag(describeBehind(d.ID, steady, rates, false)) })
	} else if shrinking, rates, _ := d.inState(lag.CatchingUp); shrinking != nil {
		d.addLazily(engine.Finding{Severity: engine.Info, Partitions: shrinking, Messages: rates.Messages, Persists: d.isFarBehind(rates.Age)},
			func() findingText { return describeBehind(d.ID, shrinking, rates, true) })
	}
}

// checkObjective reports the partitions that advance, but miss the group's objective. It returns whether there are any.
func (d *diagnosis) checkObjective() bool {
	isLate := func(p *lag.PartitionLag) bool { return p.State != lag.Stalled && d.missesObjective(p) }
	late, rates, _ := d.combine(isLate)
	if late == nil {
		return false
	}
	for p := range d.lagging {
		if isLate(p) {
			rates.Age = rates.Age.Max(measure.Exact(p.Age.Likely)) // an objective also covers the wait for the next commit
		}
	}
	text := describeBehind(d.ID, late, rates, d.lag.State == lag.CatchingUp)
	if d.lag.State == lag.KeepsUp {
		text.Remedy = "The group keeps up, but commits too rarely for its objective. Commit more often, or raise max-lag."
	}
	d.add(engine.Finding{Severity: engine.Critical, Partitions: late, Messages: rates.Messages,
		IsRecovering: d.lag.State == lag.CatchingUp}, d.withUsualLag(text))
	return true
}

// isFarBehind reports whether a time lag would be critical if it stopped shrinking. The group has then not recovered yet.
func (d *diagnosis) isFarBehind(age measure.Value) bool {
	_, critical := d.baseline.TimeLag.Limits()
	return d.objective() == 0 && age.Reaches(critical)
}

// describeBehind describes a group whose lag is constant or, if catchingUp is set, shrinking.
func describeBehind(group string, partitions map[string][]int32, r combinedRates, catchingUp bool) findingText {
	d := findingText{Summary: humanize.Name(group) + " is " + r.Age.Seconds() + " behind in " + engine.SomePartitions(partitions)}
	d.Headline = humanize.Name(group) + " is lagging in " + engine.SomePartitions(partitions)
	d = r.noteIn(d)
	if catchingUp {
		d.Summary, d.Headline = d.Summary+", and is catching up", d.Headline+", but is catching up"
	}
	return d
}
