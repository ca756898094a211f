package diagnose

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"slices"
)

// This file finds the problems that are reported under one subject, but also concern others. No rule about those others may fire, so
// without it, their answers would reassure the reader while status reports the problem.

// withRelated returns a copy of r that the caller may keep, with the related findings if the subject has no problem of its own.
func (c *Checker) withRelated(id subject.ID, r Report) Report {
	r.Findings, r.Unchecked = slices.Clone(r.Findings), slices.Clone(r.Unchecked)
	if len(r.Findings) == 0 || r.Findings[0].Severity == Info {
		r.Related = c.related(id)
	} else if id.Kind == subject.Topic {
		// Whatever else is wrong with a topic, its lost or delayed writes must not be omitted.
		isOther := func(f Finding) bool { return f.Kind != "writesLost" && f.Kind != "writesSlow" }
		r.Findings = append(r.Findings, slices.DeleteFunc(c.related(id), isOther)...)
		sorting.StableFunc(r.Findings, func(a, b Finding) int { return a.Severity.Compare(b.Severity) })
	}
	return r
}

// related returns the findings about brokers, topics and the cluster that also concern another subject, most severe first. An
// informational finding concerns only the subjects that it names.
func (c *Checker) related(id subject.ID) (all []Finding) {
	for _, f := range c.Causes() {
		if f.Subject != id && (slices.Contains(f.Involves, id) || engine.IsProblem(*f) && c.affects(f, id)) {
			all = append(all, *f)
		}
	}
	return all
}

// affects reports whether a finding lists a group or a broker, or accounts for the state of a topic's partition.
func (c *Checker) affects(f *Finding, id subject.ID) bool {
	switch id.Kind {
	case subject.Group:
		return slices.Contains(f.Groups, id.Name)
	case subject.Broker:
		return slices.Contains(f.Brokers, id.NodeID())
	case subject.Topic:
		return c.reachesTopic(f, id.Name)
	}
	return false // the cluster's own report includes all of these findings
}

func (c *Checker) reachesTopic(f *Finding, name string) bool {
	topic, exists := c.shared.View.Image.Topics().ByName(name)
	if !exists || f.Reach.Partition == nil {
		return false
	}
	for _, p := range topic.Partitions() {
		if f.Reach.Partition(name, p) {
			return true
		}
	}
	return false
}
