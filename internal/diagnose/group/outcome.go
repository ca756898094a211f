package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"slices"
)

// This file weighs findings by what happens to the group's messages, whichever rule reported them.

// lateLimits returns the time lags from which a running group is late in a topic, as a warning and as critical: the limits of a
// stall that has a cause, on top of the usual lag.
func (d *diagnosis) lateLimits(topic string) (warning, critical int64) {
	if d.objective() > 0 {
		return d.objective(), d.objective()
	}
	e := d.baseline.Expect(topic, d.Now, true)
	if e.Habit == baseline.Unknown {
		e.Critical = max(e.Warning, baseline.EstablishedAfter)
	}
	usual := d.baseline.TimeLag.Highest() + d.designedDelay(&lag.PartitionLag{Topic: topic})
	return usual + e.Warning, usual + e.Critical
}

// isUnstable reports whether a finding says that the group rebalances too often or for too long.
func isUnstable(f engine.Finding) bool {
	return f.Severity == engine.Warning && !f.IsRoutine && (f.Rule.Problem == engine.StabilityProblem || f.Kind == RebalanceWaiting)
}

// escalateByOutcome makes an unstable group critical once its messages are as late as in a critical stall. A commit between two
// rebalances restarts the stall, and a returning member gets time to commit, so no other rule may ever see one.
func (d *diagnosis) escalateByOutcome() {
	at := slices.IndexFunc(d.Findings, isUnstable)
	isCritical := func(f engine.Finding) bool {
		return f.Severity == engine.Critical && f.Rule.Problem != engine.LossProblem
	}
	// A run that began with a backlog is late for another reason.
	if at < 0 || slices.ContainsFunc(d.Findings, isCritical) || !d.baseline.Activity.CaughtUp && !d.baseline.Activity.WasService {
		return
	}
	var latest int64
	for p := range d.lagging {
		_, limit := d.lateLimits(p.Topic)
		if isRecovering := p.State <= lag.KeepsUp || p.State == lag.CatchingUp; !isRecovering && !mayBeEmpty(p) && p.Age.Least >= limit {
			latest = max(latest, p.Age.Least)
		}
	}
	if f := &d.Findings[at]; latest > 0 {
		// The wait for a notification counts from when the messages became late.
		f.Severity, f.Grace = engine.Critical, max(0, d.Now-latest+stallWarning-f.Since)
		f.Addendum.Summary = "Its oldest message has been waiting for at least " + humanize.Seconds(latest)
	}
}

// opensAfter implements incident.Symptom.OpensAfter.
func (d *diagnosis) opensAfter(f *engine.Finding) int64 {
	isChurn := f.Rule.Problem == engine.StabilityProblem && f.Rule.Symptom == rebalancing
	isMeasured := f.Rule.Needs&(engine.Lag|engine.Backlog|engine.MemberBacklog) != 0 || f.Rule.Problem == engine.LossProblem || f.Until > 0
	switch {
	case isChurn && f.Severity != engine.Critical && d.keptUp(period{From: f.Since, Until: d.Now}):
		return incident.Never
	case isMeasured:
		return 0
	case d.objective() > 0:
		return min(d.objective(), stallWarning)
	}
	return stallWarning // a leader election, a restart or a new partition takes less
}

// keptUp reports whether the group's lag is known for most of a period, and stayed below its warning limit.
func (d *diagnosis) keptUp(in period) bool {
	var limit int64
	for _, t := range d.baseline.Topics { // the history has only the lag of the topic that is furthest behind
		warning, _ := d.lateLimits(t.Name)
		limit = max(limit, warning)
	}
	peak, isKnown := lagarchive.PeakAge(d.surroundings.pastLag(d.ID), in.From, in.Until)
	return isKnown && peak < cmp.Or(limit, stallWarning)
}
