package diagnose

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/pipeline"
)

// UpdateIncidents implements findings.Checker.UpdateIncidents.
func (c *Checker) UpdateIncidents(visit func(*pipeline.Group, *incident.Observation)) {
	v, current := c.view, make(map[int32]bool)
	for i := range v.Partitions {
		p := &v.Partitions[i]
		current[p.Partition] = p.Answers && c.freshness.IsCurrent(p.Partition)
	}
	_, current[incident.NoPartition] = c.ObserveCluster()
	wasCurrent, unsettled := v.Incidents.Watch(current), v.Incidents.Unsettled()
	if current[incident.NoPartition] && !wasCurrent[incident.NoPartition] {
		c.reconstructOutages()
	}
	c.isSweep = true
	var o incident.Observation
	var blamed lockouts
	defer blamed.testify(c)
	for _, e := range c.ownGroups() {
		g := e.group
		needsText := !c.reuses || !wasCurrent[g.Partition] || unsettled[subject.OfGroup(g.ID)]
		if e.isHealthy() && !needsText {
			o = incident.Observation{Group: g.ID, Partition: g.Partition, At: c.now, Outcome: incident.Recovered, IsSteady: true, Symptoms: o.Symptoms[:0]}
			if c.groupRules.For(g.ID).Ignore {
				o.Outcome = incident.Ignored
			}
		} else {
			_, s := c.recall(g)
			if needsText || hasProblem(c.checkBriefly(g)) {
				c.checkFully(g)
			}
			c.current.observe(&o)
			blamed.add(&c.current)
			o.IsSteady = c.remember(s)
			if v.Incidents.Observe(&o); current[g.Partition] && !wasCurrent[g.Partition] && !c.current.settings.Ignore {
				v.Incidents.Reconstruct(c.current.past())
			}
		}
		if visit != nil {
			visit(g, &o)
		}
	}
	for _, i := range v.Incidents.AllOpen() {
		if _, exists := v.Group(i.Group); i.Subject.IsGroup() && !exists && current[i.Partition] {
			v.Incidents.Observe(&incident.Observation{Group: i.Group, Partition: i.Partition, At: c.now, Outcome: incident.Deleted})
		}
	}
}

func hasProblem(r Report) bool { return len(r.Findings) > 0 && r.Findings[0].Severity != Info }

func (d *diagnosis) observation() (o incident.Observation) {
	d.observe(&o)
	return o
}

// observe overwrites o with the diagnosis, and reuses its memory.
func (d *diagnosis) observe(o *incident.Observation) {
	*o = incident.Observation{
		Group: d.ID, Partition: d.Partition, At: d.now, Outcome: incident.Recovered, NumUnchecked: len(d.Unchecked),
		Symptoms: o.Symptoms[:0], Unchecked: o.Unchecked, UncheckedNames: o.UncheckedNames[:0], WaitingSince: d.waitingSince(),
		Stalls: d.undatedStalls(), Intermittent: intermittentKinds, Masked: d.maskedKinds(),
	}
	if !d.subject.IsGroup() {
		d.observeOther(o)
		return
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
	if len(d.uncheckedBy) > 0 {
		if o.Unchecked == nil {
			o.Unchecked = make(map[string]int)
		}
		for i, problem := range d.uncheckedBy {
			o.Unchecked[problem]++
			o.UncheckedNames = append(o.UncheckedNames, incident.Condition{Problem: problem, Name: d.Unchecked[i].Condition})
		}
		o.Unchecked[""] += d.unmeasuredLag()
		// Another finding may explain a missing commit, which does not make up for it.
		isMissing := func(u lag.Uncommitted) bool { return !u.Committed && u.DeliveredAt > 0 }
		isReported := func(f Finding) bool { return f.Kind == neverCommitted && f.Severity != Info }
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

func (d *diagnosis) symptomOf(f *Finding) incident.Symptom {
	lasting, later := f.Parts.Lasting(), shortanswer.Absolute
	s := incident.Symptom{
		Finding: incident.Finding{
			Kind: string(f.Kind), Severity: string(f.Severity), Confidence: string(f.Confidence),
			Summary: later.Finish(f.draft.Summary), Evidence: later.Finish(joinSentences(f.draft.Impact, f.draft.FullEvidence())),
			Remedy: f.Text.Remedy, Alternatives: f.Differential.Prose(), Place: string(f.Place), IsAfterRepair: f.isAfterRepair,
			ExplainedBy: f.ExplainedBy, Parts: lasting, Answer: lasting.Answer(later),
		},
		Current: f.Parts, YieldsTo: f.yieldsTo,
		Problem: f.Kind.Problem(), Since: f.Since, SinceIsBound: f.SinceIsBound, Grace: f.Grace, Until: f.Until,
		Persists: (f.Persists || f.rule.Overlaps == Cluster) && !d.settings.Ignore, IsRoutine: f.IsRoutine, IsRecovering: f.IsRecovering,
	}
	if f.isReplay() { // its remedy is momentary
		s.Remedy = ""
	} else if f.addendum.Summary != "" {
		s.Summary += ". " + f.addendum.Summary
	}
	if s.IsProblem() {
		s.OpensAfter, s.Pending = d.opensAfter(f), d.pendingFor(f)
		if s.Pending > 0 { // the incident must exist when its alert is sent
			s.OpensAfter = min(s.OpensAfter, s.Pending)
		}
	}
	s.SharedID, s.Brokers, s.Groups, s.MoreGroups = f.sharedID, f.Brokers, f.Groups, f.MoreGroups
	s.Impact.Groups, s.Impact.Partitions = len(f.Groups), f.numPartitions
	if cause := f.Differential.Leading(); cause != nil {
		s.Cause, s.SharedID = cause.Cause, cause.SharedID
	}
	for _, numbers := range f.Partitions {
		s.Impact.Partitions += len(numbers)
	}
	switch {
	case f.rule.Problem == loss:
		s.Impact.Lost = f.Messages.Least()
	case f.Kind == "offsetsRewound":
		s.Impact.Repeated = f.Messages.Least()
	case f.Kind == "commitsOneShort": // its lag consists of processed messages
	case f.rule.Problem == progress:
		s.Impact.Waiting, s.Impact.TimeLag = d.backlogOf(f)
	}
	return s
}
