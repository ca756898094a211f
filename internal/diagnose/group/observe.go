package group

import (
	"cmp"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/incident"
	"math"
	"slices"
)

func (d *diagnosis) observation() (o incident.Observation) {
	d.observe(&o)
	return o
}

// observe overwrites o with the diagnosis, and reuses its memory.
func (d *diagnosis) observe(o *incident.Observation) {
	*o = incident.Observation{
		Group: d.ID, Partition: d.Partition, At: d.Now, Outcome: incident.Recovered, NumUnchecked: len(d.Unchecked),
		Symptoms: o.Symptoms[:0], Unchecked: o.Unchecked, UncheckedNames: o.UncheckedNames[:0], WaitingSince: d.waitingSince(),
		Stalls: d.undatedStalls(), Intermittent: intermittentKinds, Masked: d.maskedKinds(),
	}
	clear(o.Unchecked)
	switch {
	case d.settings.Ignore:
		o.Outcome = incident.Ignored
	case d.outdated || d.MembersProblem() != "" && !d.hasOnlyCommits():
		o.Outcome = ""
	case d.isRetired || d.lag != nil && d.lag.Dormant:
		o.Outcome = incident.Retired
	}
	for i := range d.Findings {
		o.Symptoms = append(o.Symptoms, d.symptomOf(&d.Findings[i]))
	}
	if len(d.UncheckedBy) > 0 {
		if o.Unchecked == nil {
			o.Unchecked = make(map[string]int)
		}
		for i, problem := range d.UncheckedBy {
			o.Unchecked[problem]++
			o.UncheckedNames = append(o.UncheckedNames, incident.Condition{Problem: problem, Name: d.Unchecked[i].Condition})
		}
		o.Unchecked[""] += d.unmeasuredLag()
		// Another finding may explain a missing commit, which does not make up for it.
		isMissing := func(u lag.Uncommitted) bool { return !u.Committed && u.DeliveredAt > 0 }
		isReported := func(f engine.Finding) bool { return f.Kind == neverCommitted && f.Severity != engine.Info }
		if slices.ContainsFunc(d.uncommitted, isMissing) && !slices.ContainsFunc(d.Findings, isReported) {
			o.Unchecked[string(neverCommitted)]++
		}
	}
}

var (
	// intermittentKinds implements incident.Observation.Intermittent. A client that commits too far is level with the log end
	// whenever a new message is waiting.
	intermittentKinds = []string{"aheadOfLog"}
	// maskedByTraffic lists the kinds that show only while no messages arrive.
	maskedByTraffic = []string{"commitsOneShort"}
)

// maskedKinds implements incident.Observation.Masked. Only a commit at the log end shows that commits are no longer one short.
func (d *diagnosis) maskedKinds() []string {
	for p := range d.lagging {
		if p.State != lag.Unknown && p.Messages == 0 {
			return nil
		}
	}
	return maskedByTraffic
}

// undatedStalls implements incident.Observation.Stalls.
func (d *diagnosis) undatedStalls() (all []incident.Stall) {
	isUndated := d.Type == groups.Share || d.StandIn.OffsetsAt > 0
	for p := range d.lagging {
		if isUndated && p.State == lag.Stalled && len(all) < incident.MaxStalls {
			all = append(all, incident.Stall{Topic: p.Topic, Partition: p.Number, Offset: p.Committed, Since: p.CommittedAt})
		}
	}
	return all
}

// waitingSince implements incident.Observation.WaitingSince.
func (d *diagnosis) waitingSince() (oldest int64) {
	for p := range d.lagging {
		since := p.CommittedAt
		if p.OutOfRangeSince == 0 { // otherwise, retention has taken the backlog, and not the group
			since = max(since, d.lag.At-p.Age.Least)
		}
		if p.Messages > 0 && p.Note != lag.Markers && !mayBeEmpty(p) || p.OutOfRangeSince > 0 {
			oldest = min(cmp.Or(oldest, never), since)
		}
	}
	return oldest
}

// unmeasuredLag returns a number that grows with the part of the group whose lag is unknown.
func (d *diagnosis) unmeasuredLag() int {
	switch {
	case d.lag == nil && (len(d.offsets) > 0 || len(d.Members) == 0), d.lag != nil && len(d.lag.Partitions) == 0:
		return math.MaxInt16
	case d.lag != nil:
		return d.lag.Unknown
	}
	return 0
}

func (d *diagnosis) symptomOf(f *engine.Finding) incident.Symptom {
	s := f.Symptom(func(f *engine.Finding) (opensAfter, pending int64) { return d.opensAfter(f), f.Pending })
	switch {
	case f.Rule.Problem == engine.LossProblem:
		s.Impact.Lost = f.Messages.Least()
	case f.Kind == "offsetsRewound":
		s.Impact.Repeated = f.Messages.Least()
	case f.Kind == "commitsOneShort": // its lag consists of processed messages
	case f.Rule.Problem == engine.ProgressProblem:
		s.Impact.Waiting, s.Impact.TimeLag = d.backlogOf(f)
	}
	return s
}
