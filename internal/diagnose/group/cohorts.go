package group

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/cohort"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// This file limits the cost of a large outage. The rules still run on every group, so no finding or severity is lost. But the search for
// a cause, which costs far more, runs on one example of each kind of group in a cohort.

// Standing is a group's leading problem, without its text and its cause. It is the zero value if the group has none.
type Standing struct {
	Severity    engine.Severity
	ExplainedBy subject.Finding
	// Onset is the cohort that consists of this group. It is empty if the problem cannot belong to a cohort.
	Onset api.Cohort
}

// surveyed is the result of a brief check of a lagging group.
type surveyed struct {
	Standing
	group       *pipeline.Group
	kind        engine.Kind
	findings    []gradedKind // nil unless the group has a warning
	isRevised   bool         // as in diagnosis
	isAdvancing bool         // no partition is stalled, not even while its member works on another
	// isAbridged is set if another group's inquiry stands for this group's.
	isAbridged bool
}

// Abridged reports whether a list of problems should only count a group, because an example from its cohort stands for it.
func (c *Checker) Abridged(g *pipeline.Group) (_ Standing, isAbridged bool) {
	c.survey()
	if s := c.surveyed[g]; s != nil {
		return s.Standing, s.isAbridged
	}
	return Standing{}, false
}

// survey sets c.surveyed, unless too few groups are lagging to form a cohort.
func (c *Checker) survey() {
	if c.hasSurveyed {
		return
	}
	c.hasSurveyed = true
	lagging := c.laggingGroups()
	if len(lagging) < cohort.MinGroups {
		return
	}
	c.surveyed = make(map[*pipeline.Group]*surveyed, len(lagging))
	var dated []*surveyed
	for _, g := range lagging {
		s := c.recallStanding(g)
		if s == nil {
			s = c.checkStanding(g)
		}
		c.surveyed[g] = s
		if s.Onset.Groups > 0 {
			dated = append(dated, s)
		}
	}
	for members, total := range cohort.Split(dated, func(s *surveyed) api.Cohort { return s.Onset }) {
		if total.Groups >= cohort.MinGroups {
			c.abridge(members)
		}
	}
}

func (c *Checker) checkStanding(g *pipeline.Group) *surveyed {
	s := &surveyed{group: g}
	if r := c.check(g, linkedKinds); hasProblem(r) {
		f := &r.Findings[0]
		s.kind, s.Standing = f.Kind, Standing{f.Severity, f.ExplainedBy, f.Kind.Onset(f.Severity, f.Since, f.SinceIsBound)}
	}
	d := &c.current
	for i := 0; i < len(d.Findings) && s.Severity == engine.Warning; i++ {
		s.findings = append(s.findings, gradedKind{d.Findings[i].Kind, d.Findings[i].Severity})
	}
	s.isRevised = d.isRevised
	s.isAdvancing = d.lag != nil && !d.isRevised && !mayBeRevised(d.lag)
	return s
}

// recallStanding spares a query the check of a group that the last sweep found critical and abridged, and that is still stalled. Such a
// group cannot have become worse. It returns nil for any other group.
func (c *Checker) recallStanding(g *pipeline.Group) *surveyed {
	i := c.shared.View.Incidents.Latest(g.ID, incident.Progress)
	if c.isSweep || i == nil || !i.IsOpen() {
		return nil
	}
	if isRecent := c.shared.Now-i.SeenAt <= minute; !isRecent || !i.IsAbridged || len(i.Accounts) != 1 {
		return nil
	}
	last := &i.Phases[len(i.Phases)-1]
	isStalled := c.shared.Tracker.ReadGroup(g.ID, &c.groupLag) && c.groupLag.State == lag.Stalled
	if !isStalled || last.Severity != string(engine.Critical) || c.shared.GroupRules.For(g.ID).Ignore {
		return nil
	}
	kind := engine.Kind(last.Kind)
	standing := Standing{engine.Critical, subject.FindingFromAPI(i.Peak.ExplainedBy), kind.Onset(engine.Critical, i.Start, i.StartIsBound)}
	return &surveyed{Standing: standing, group: g, kind: kind}
}

func (c *Checker) laggingGroups() (all []*pipeline.Group) {
	unverified, _ := c.Triage()
	if len(unverified) < cohort.MinGroups {
		return nil
	}
	for _, g := range unverified {
		if c.shared.Tracker.ReadGroup(g.ID, &c.groupLag) && c.groupLag.State > lag.KeepsUp {
			all = append(all, g)
		}
	}
	return all
}

// abridge marks the members of a cohort that need no inquiry. Each team gets an example of its own, because it gets its own alert.
func (c *Checker) abridge(members []*surveyed) {
	type likeness struct {
		kind        engine.Kind
		severity    engine.Severity
		explainedBy subject.Finding
		labels      string
	}
	alike := make(map[likeness][]*surveyed)
	for _, s := range members {
		key := likeness{kind: s.kind, severity: s.Severity, explainedBy: s.ExplainedBy}
		if labels := c.shared.GroupRules.For(s.group.ID).Labels; labels != nil {
			key.labels = fmt.Sprintf("%q", labels)
		}
		alike[key] = append(alike[key], s)
	}
	for _, list := range alike {
		example := list[0]
		for _, s := range list {
			if s.group.ID < example.group.ID { // unlike the onsets, the IDs give the same example every time
				example = s
			}
		}
		if len(list) == 1 || c.accusesBroker(example) {
			continue
		}
		for _, s := range list {
			s.isAbridged = s != example && !c.hasFullIncident(s.group)
		}
	}
}

// accusesBroker reports whether a group's inquiry links its problem to a broker, or breaks such a link. The broker's finding counts its
// victims, and holds back their alerts, so each similar group needs its own inquiry then.
func (c *Checker) accusesBroker(s *surveyed) bool {
	return slices.ContainsFunc(c.Check(s.group).Findings, func(f engine.Finding) bool {
		return f.Blame != nil || f.Kind == s.kind && f.ExplainedBy != s.ExplainedBy
	})
}

// hasFullIncident reports whether a group has an open incident that would lose its cause without further inquiries.
func (c *Checker) hasFullIncident(g *pipeline.Group) bool {
	return slices.ContainsFunc(c.shared.View.Incidents.Of(g.ID), func(i *incident.Incident) bool { return i.IsOpen() && !i.IsAbridged })
}
