package engine

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/manualurl"
	"github.com/kraftside/kraftside/web/api"
)

// Kind identifies a rule, and the findings that it reports. Released kinds are API.
type Kind string

// Kinds returns the kinds of all rules, sorted.
func Kinds() []Kind { return slices.Sorted(maps.Keys(defined)) }

// Rule returns the kind's rule, which is empty if this release has none.
func (k Kind) Rule() *Rule { return cmp.Or(defined[k], noRule) }

// noRule stands for a kind that only a stored incident still has.
var noRule = new(Rule)

// About returns the type of subject that findings of this kind are about.
func (k Kind) About() subject.Kind { return k.Rule().about }

// IsOutageEffect reports whether findings of this kind are about partitions that an outage has made unavailable.
func (k Kind) IsOutageEffect() bool { return k.Rule().IsOutageEffect }

// IsFirsthand reports whether findings of this kind are current even if the metadata is not.
func (k Kind) IsFirsthand() bool { return k.Rule().IsFirsthand() }

// Alerting returns how findings of this kind are sent.
func (k Kind) Alerting() Alerting { return k.Rule().Alert }

// Problem returns the problem of the incidents that findings of this kind belong to.
func (k Kind) Problem() string {
	if r := defined[k]; r != nil && r.Problem != "" {
		return string(r.Problem)
	}
	return string(k)
}

// Onset returns the cohort that consists of one group with a finding of this kind. It is empty unless the finding is a dated problem
// with the group's progress or stability. Lost messages are not restored when an outage ends, so they are never part of it.
func (k Kind) Onset(severity Severity, since int64, isBound bool) api.Cohort {
	r := k.Rule()
	canShare := r.about == subject.Group && (r.Problem == ProgressProblem || r.Problem == StabilityProblem)
	if !canShare || severity == Info || since == 0 {
		return api.Cohort{}
	}
	c := api.Cohort{From: api.Time(since), Until: api.Time(since), IsBound: isBound, Groups: 1}
	if severity == Critical {
		c.Critical = 1
	}
	if slices.Contains(Stopping, r.Symptom) && !r.NamesCause {
		c.Stalled = 1
	}
	return c
}

// ManualURL returns the URL of the kind's section in the manual.
func (k Kind) ManualURL() string { return manualurl.Finding(string(k)) }

// Was returns the predicate for a past finding of this kind. lasted is its duration as text, or "" if that is unknown.
func (k Kind) Was(lasted string) string {
	if lasted != "" {
		lasted = " for " + lasted
	}
	return strings.Replace(cmp.Or(k.Rule().Was, "had a problem{for}"), "{for}", lasted, 1)
}

// MayBeIntended reports whether findings of this kind are informational while the brokers cannot tell if the group should be
// consuming. Kubernetes may know more.
func (k Kind) MayBeIntended() bool {
	return k == "noConsumers" || k == "stuck" || k == "rebalanceWaiting"
}

// UnexplainedSymptom returns the Rule.Symptom of this kind, or "" if its findings name their own cause.
func (k Kind) UnexplainedSymptom() rootcause.Symptom {
	if r := defined[k]; r != nil && !r.NamesCause {
		return r.Symptom
	}
	return ""
}
