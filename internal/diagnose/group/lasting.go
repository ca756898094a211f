package group

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/pipeline"
)

// This file limits the cost of many groups that are slow for hours. The survey runs the rules on each of them in every sweep, so no new
// finding or severity is late. But while a warning stays the same, its text and its cause are renewed only every warningLifetime.

const warningLifetime = 30 * second

type gradedKind struct {
	kind     engine.Kind
	severity engine.Severity
}

// lastingWarnings holds the last observation of each group whose only problem is a warning about its progress.
type lastingWarnings map[*pipeline.Group]*incident.Observation

// swapWarnings returns what the previous sweep has kept, and the map in which this sweep keeps its own.
func (c *Checker) swapWarnings() (earlier, next lastingWarnings) {
	next = make(lastingWarnings)
	if c.usesMemos() {
		earlier, _ = c.shared.Tracker.Sweep().Swap(next).(lastingWarnings)
	}
	return earlier, next
}

// recall returns a group's last observation if the survey has found the same, and nil otherwise.
func (all lastingWarnings) recall(c *Checker, g *pipeline.Group) *incident.Observation {
	last, s := all[g], c.surveyed[g]
	isRecent := last != nil && last.At <= c.shared.Now && c.shared.Now < last.At+warningLifetime
	if !isRecent || s == nil || !s.mayLast() {
		return nil
	}
	isSame := func(f gradedKind, s incident.Symptom) bool {
		return string(f.kind) == s.Kind && string(f.severity) == s.Severity
	}
	if !slices.EqualFunc(s.findings, last.Symptoms, isSame) || last.IsAbridged != s.isAbridged {
		return nil
	}
	lead := &last.Symptoms[0]
	open := c.shared.View.Incidents.Latest(g.ID, lead.Problem)
	if open == nil || !open.IsOpen() || open.ID != lead.Incident.ID {
		return nil
	}
	for i := range last.Symptoms {
		if last.Symptoms[i].Incident != nil {
			last.Symptoms[i].Incident = open // an alert may have changed it
		}
	}
	return last
}

// remember keeps the observation of the Checker's last group, unless that must be diagnosed in the next sweep.
func (all lastingWarnings) remember(c *Checker, o *incident.Observation) {
	d := &c.current
	if s := c.surveyed[d.Group]; s == nil || !s.mayLast() || o.Outcome != incident.Recovered || len(o.Symptoms) == 0 {
		return
	}
	lead := &o.Symptoms[0]
	isOwnWarning := lead.Severity == string(engine.Warning) && lead.Problem == incident.Progress && lead.ExplainedBy == nil
	involvesBroker := slices.ContainsFunc(d.Findings, func(f engine.Finding) bool { return f.Blame != nil || f.SuspectedBrokers != nil })
	hasOtherProblem := slices.ContainsFunc(o.Symptoms[1:], func(s incident.Symptom) bool {
		return s.IsProblem() || s.Incident != nil && s.Incident != lead.Incident
	})
	if isOwnWarning && lead.Incident != nil && !involvesBroker && !hasOtherProblem {
		kept := *o
		kept.Symptoms, kept.Unchecked, kept.UncheckedNames = slices.Clone(o.Symptoms), nil, nil
		all[d.Group] = &kept
	}
}

// mayLast reports whether the group has a warning of its own, and still advances in all partitions.
func (s *surveyed) mayLast() bool {
	return s.Severity == engine.Warning && s.ExplainedBy == (subject.Finding{}) && s.isAdvancing
}
