package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

// This file finds the problems that are reported under one subject, but also concern others. No rule about those others may fire, so
// without it, their answers would reassure the reader while status reports the problem.

// withRelated returns a copy of r that the caller may keep, with the related findings if the subject has no problem of its own.
func (c *Checker) withRelated(id subject.ID, r Report) Report {
	r.Findings, r.Unchecked = slices.Clone(r.Findings), slices.Clone(r.Unchecked)
	if len(r.Findings) == 0 || r.Findings[0].Severity == Info {
		r.Related = c.related(id)
	}
	return r
}

// related returns the findings about brokers, topics and the cluster that also concern another subject, most severe first. An
// informational finding concerns only the subjects that it names.
func (c *Checker) related(id subject.ID) (all []Finding) {
	c.addVictims()
	for _, f := range c.diagnoseCluster().causes {
		if f.Subject != id && (slices.Contains(f.involves, id) || isProblem(*f) && c.affects(f, id)) {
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
	topic, exists := c.view.Image.Topics().ByName(name)
	if !exists || f.reach.partition == nil {
		return false
	}
	for _, p := range topic.Partitions() {
		if f.reach.partition(name, p) {
			return true
		}
	}
	return false
}

// namesBroker reports whether the finding says which brokers have the problem.
func (f *Finding) namesBroker() bool {
	return f.Brokers != nil || slices.ContainsFunc(f.involves, func(id subject.ID) bool { return id.Kind == subject.Broker })
}

func (f *Finding) involveBrokers(ids []kafka.NodeID) {
	for _, id := range ids {
		f.involves = append(f.involves, subject.OfBroker(id))
	}
}

// involveTopic may be called for each of a topic's partitions in turn.
func (f *Finding) involveTopic(name string) {
	if id, n := subject.OfTopic(name), len(f.involves); n == 0 || f.involves[n-1] != id {
		f.involves = append(f.involves, id)
	}
}
