package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/pipeline"
)

// UpdateIncidents diagnoses every group that the view is responsible for, and starts, continues or ends its incidents. current and
// wasCurrent say which __consumer_offsets partitions are current, now and in the previous sweep. visit may be nil.
func (c *Checker) UpdateIncidents(current, wasCurrent map[int32]bool, visit func(*pipeline.Group, *incident.Observation)) {
	v := c.shared.View
	unsettled := v.Incidents.Unsettled()
	c.isSweep = true
	var o incident.Observation
	var blamed lockouts
	defer blamed.publish(c)
	earlier, lasting := c.swapWarnings()
	c.survey()
	for _, e := range c.ownGroups() {
		g := e.group
		if last := earlier.recall(c, g); last != nil && wasCurrent[g.Partition] {
			lasting[g] = last
			if visit != nil {
				visit(g, last)
			}
			continue
		}
		needsText := !c.reuses || !wasCurrent[g.Partition] || unsettled[subject.OfGroup(g.ID)]
		if e.isHealthy() && !needsText {
			o = incident.Observation{Group: g.ID, Partition: g.Partition, At: c.shared.Now, Outcome: incident.Recovered, IsSteady: true,
				Symptoms: o.Symptoms[:0]}
			if c.shared.GroupRules.For(g.ID).Ignore {
				o.Outcome = incident.Ignored
			}
		} else {
			_, s := c.recall(g)
			_, isAbridged := c.Abridged(g)
			switch {
			case isAbridged:
				c.check(g, abridged)
			case needsText || hasProblem(c.checkBriefly(g)):
				c.Check(g)
			}
			c.current.observe(&o)
			o.IsAbridged = isAbridged
			blamed.add(&c.current)
			o.IsSteady = c.remember(s)
			if v.Incidents.Observe(&o); current[g.Partition] && !wasCurrent[g.Partition] && !c.current.settings.Ignore {
				v.Incidents.Reconstruct(c.current.past())
			}
			lasting.remember(c, &o)
		}
		if visit != nil {
			visit(g, &o)
		}
	}
	for _, i := range v.Incidents.AllOpen() {
		if _, exists := v.Group(i.Group); i.Subject.IsGroup() && !exists && current[i.Partition] {
			v.Incidents.Observe(&incident.Observation{Group: i.Group, Partition: i.Partition, At: c.shared.Now, Outcome: incident.Deleted})
		}
	}
}

func hasProblem(r engine.Report) bool {
	return len(r.Findings) > 0 && r.Findings[0].Severity != engine.Info
}
