package engine

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// Diagnosis is the part of a subject's diagnosis that all subjects have: the shared facts, and the report that the rules build. The
// package of each subject embeds it, and adds that subject's facts.
type Diagnosis struct {
	Shared
	Subject subject.ID
	// Brief is set if the caller needs only the kinds and severities, so that text and unchecked conditions may be omitted.
	Brief bool
	// Rule is the running rule.
	Rule *Rule
	// UncheckedBy holds, for each entry of Unchecked, the problem whose rule reported it, or "".
	UncheckedBy []string
	Report
}

// Result is the finished diagnosis of a broker, a topic or the cluster.
type Result struct {
	Subject subject.ID
	*Report
	// Observe returns the diagnosis in the form that the incident log takes.
	Observe func() incident.Observation
}

// Add reports a finding of the running rule. Polled metadata proves nothing, because it may have changed between polls.
func (d *Diagnosis) Add(f Finding, text wording.Diagnosis) {
	f.Kind, f.Rule, f.Text = d.Rule.Kind, d.Rule, text
	if !d.Subject.IsGroup() {
		f.Subject = d.Subject
	}
	if d.Subject.Kind == subject.Broker && f.Brokers == nil { // the first broker is part of the alert's key
		f.Brokers = []kafka.NodeID{d.Subject.NodeID()}
	}
	f.Confidence, f.Place = cmp.Or(f.Confidence, rebalance.Certain), cmp.Or(f.Place, d.Rule.Place)
	if d.PolledMetadata && d.Rule.Needs&(Metadata|Health) != 0 {
		f.Confidence = rebalance.Likely
	}
	f.SinceIsBound = f.Since != 0 && f.SinceIsBound
	d.Findings = append(d.Findings, f)
}

// NotChecked reports a condition that could not be checked. shortanswer.Unchecked describes the arguments.
func (d *Diagnosis) NotChecked(condition, reason string) { d.NotCheckedIn(condition, "", reason) }

// NotCheckedIn is like NotChecked, for some of a group's topics or partitions.
func (d *Diagnosis) NotCheckedIn(condition, scope, reason string) {
	problem := ""
	if d.Rule != nil {
		problem = d.Rule.Kind.Problem()
	}
	d.NotCheckedFor(problem, condition, scope, reason)
}

// NotCheckedFor is like NotCheckedIn, for a condition that can hide only the given problem, or any problem if that is "".
func (d *Diagnosis) NotCheckedFor(problem, condition, scope, reason string) {
	d.Unchecked = append(d.Unchecked, shortanswer.Unchecked{Condition: condition, Scope: scope, Reason: reason})
	d.UncheckedBy = append(d.UncheckedBy, problem)
}

// IsExplained reports whether a finding supersedes a rule in partition p.
func (d *Diagnosis) IsExplained(symptom Kind, p lag.Partition) bool {
	return slices.ContainsFunc(d.Findings, func(f Finding) bool {
		return slices.Contains(f.Rule.Supersedes, symptom) && Partitions(f.Partitions).Contains(p.Topic, p.Number)
	})
}

// IsExplainedAnywhere reports whether a finding supersedes the running rule, in whichever partitions.
func (d *Diagnosis) IsExplainedAnywhere() bool {
	return slices.ContainsFunc(d.Findings, func(f Finding) bool { return slices.Contains(f.Rule.Supersedes, d.Rule.Kind) })
}

// FindCauses gives each problem a place, and calls inquire for each problem whose rule reports a symptom. Healthy subjects pay nothing.
func (d *Diagnosis) FindCauses(inquire func(*Finding)) {
	for i := range d.Findings {
		f := &d.Findings[i]
		f.RuleText = f.Text
		if f.Severity == Info || d.SkipsCauses {
			f.Place = ""
			continue
		}
		if f.Rule.Symptom != "" {
			inquire(f)
		}
		f.Place = cmp.Or(f.Place, rootcause.UnknownPlace)
	}
}

// Finish completes the text of the findings, and sorts them.
func (d *Diagnosis) Finish() {
	for i := range d.Findings {
		d.finishText(&d.Findings[i])
	}
	if !slices.IsSortedFunc(d.Findings, MostSevereFirst) { // sorting allocates a copy of a finding
		sorting.StableFunc(d.Findings, MostSevereFirst)
	}
}
