package topic

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/traffic"
)

// TrafficProblem describes a topic's problem to the external tests.
type TrafficProblem struct {
	*traffic.Status
	Kind     engine.Kind
	Severity engine.Severity
}

// AllTrafficProblems returns the problems by topic, including those that another topic stands for.
func (c *Checker) AllTrafficProblems() map[string]TrafficProblem {
	all := make(map[string]TrafficProblem)
	for name, p := range c.newDiagnosis("").trafficProblems().byTopic {
		all[name] = TrafficProblem{p.Status, p.kind, p.severity}
	}
	return all
}
