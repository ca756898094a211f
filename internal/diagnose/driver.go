package diagnose

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// schedule returns all rules in an order in which each follows the rules that it depends on.
var schedule = sync.OnceValue(func() []*rule { return inDependencyOrder(slices.Collect(maps.Values(defined))) })

// inDependencyOrder sorts rules by rank, except that each follows its dependencies. It panics if they form a cycle.
func inDependencyOrder(waiting []*rule) (ordered []*rule) {
	sorting.Func(waiting, byRank)
	for len(waiting) > 0 {
		next := slices.IndexFunc(waiting, func(r *rule) bool { return !slices.ContainsFunc(waiting, r.dependsOn) })
		if next < 0 {
			panic("rule " + waiting[0].Kind + " depends on rules that explain or replace each other")
		}
		ordered, waiting = append(ordered, waiting[next]), slices.Delete(waiting, next, next+1)
	}
	return ordered
}

func byRank(a, b *rule) int { return cmp.Or(cmp.Compare(a.Rank, b.Rank), cmp.Compare(a.Kind, b.Kind)) }

// dependsOn reports whether the findings of another rule affect what r reports.
func (r *rule) dependsOn(other *rule) bool {
	affectsInput := (r.Needs|r.Uses)&Backlog != 0 && slices.Contains(other.Explains, anyStall)
	return affectsInput || slices.Contains(other.Explains, r.Kind) || slices.Contains(other.Replaces, r.Kind)
}

// run checks every rule whose inputs are available, and that no finding replaces.
func (d *diagnosis) run() {
	if d.subject.IsGroup() {
		d.setAsidePending()
		d.applyBaseline()
	}
	d.rule = nil
	available, knowsStarved := d.takeStock(), false
	for _, r := range schedule() {
		hasInputs := r.Needs&^available == 0 || r.SurvivesUnknownMembers && available&stalledCommits != 0
		if d.subjectKindOf(r) != d.subject.Kind || !hasInputs || len(d.Findings) > 0 && d.isReplaced(r.Kind) {
			continue
		}
		if (r.Needs|r.Uses)&available&Backlog != 0 && !knowsStarved {
			d.findStarved()
			knowsStarved = true
		}
		d.rule = r
		r.Check(d)
	}
	if d.subject.IsGroup() {
		d.reviseForFrameworks()
		d.escalateByOutcome()
		d.Idle = d.isIdle()
		d.SilentTopics = d.findSilentTopics()
		d.Idle = d.Idle || d.SilentTopics != nil && d.SilentTopics.IsAll
	}
	d.findCauses()
	for i := range d.Findings {
		d.finishText(&d.Findings[i])
	}
	sorting.StableFunc(d.Findings, mostSevereFirst)
}

func (d *diagnosis) subjectKindOf(r *rule) subject.Kind {
	if r.OrCluster && d.checker == nil {
		return subject.Cluster
	}
	return r.About
}

// mostSevereFirst orders findings by severity and rank, except that a subject's own problem precedes the effect of another subject's.
func mostSevereFirst(a, b Finding) int {
	if order := a.Severity.Compare(b.Severity); order != 0 {
		return order
	}
	switch {
	case a.cause == nil && b.cause != nil:
		return -1
	case a.cause != nil && b.cause == nil:
		return 1
	}
	return byRank(a.rule, b.rule)
}

// addLazily is like add, but builds the text only if the caller needs it. It is for findings that most groups can have at
// once, whose text would dominate a scrape. testRule compares the findings with and without text.
func (d *diagnosis) addLazily(f Finding, describe func() findingText) {
	var text findingText
	if !d.brief {
		text = describe()
	}
	d.add(f, text)
}

// add reports a finding of the running rule. Polled data proves nothing, because it may have changed between polls.
func (d *diagnosis) add(f Finding, text findingText) {
	f.Kind, f.rule, f.Text = d.rule.Kind, d.rule, text
	if !d.subject.IsGroup() {
		f.Subject = d.subject
	}
	if d.subject.Kind == subject.Broker && f.Brokers == nil { // the first broker is part of the alert's key
		f.Brokers = []kafka.NodeID{d.broker()}
	}
	f.Confidence, f.Place = cmp.Or(f.Confidence, rebalance.Certain), cmp.Or(f.Place, d.rule.Place)
	if d.Polled || d.StandIn.Reason != "" || d.polledMetadata && d.rule.Needs&(Metadata|Health) != 0 {
		f.Confidence = rebalance.Likely
	}
	f.SinceIsBound = f.Since != 0 && (f.SinceIsBound || d.Polled) // a poll sees a change only afterward
	if f.Severity == Warning && !f.Persists && !f.IsRoutine && slices.Contains(d.rule.Explains, anyStall) {
		d.inheritStall(&f)
	}
	if f.Severity == Critical && d.isPastLoss(&f) {
		f.Severity = Warning
	}
	if d.settings.Ignore {
		f.Severity, f.Ignored = Info, f.Severity == Critical
	}
	d.Findings = append(d.Findings, f)
}

// notChecked reports a condition that could not be checked. shortanswer.Unchecked describes the arguments.
func (d *diagnosis) notChecked(condition, reason string) { d.notCheckedIn(condition, "", reason) }

// notCheckedIn is like notChecked, for some of a group's topics or partitions.
func (d *diagnosis) notCheckedIn(condition, scope, reason string) {
	problem := ""
	if d.rule != nil {
		problem = d.rule.Kind.Problem()
	}
	d.notCheckedFor(problem, condition, scope, reason)
}

// notCheckedFor is like notCheckedIn, for a condition that can hide only the given problem, or any problem if that is "".
func (d *diagnosis) notCheckedFor(problem, condition, scope, reason string) {
	d.Unchecked = append(d.Unchecked, shortanswer.Unchecked{Condition: condition, Scope: scope, Reason: reason})
	d.uncheckedBy = append(d.uncheckedBy, problem)
}

func (d *diagnosis) isReplaced(kind Kind) bool {
	return slices.ContainsFunc(d.Findings, func(f Finding) bool { return slices.Contains(f.rule.Replaces, kind) })
}

// isExplained reports whether a finding accounts for a symptom in partition p. The running rule must have that kind,
// or need an input that depends on it.
func (d *diagnosis) isExplained(symptom Kind, p lag.Partition) bool {
	return slices.ContainsFunc(d.Findings, func(f Finding) bool {
		return slices.Contains(f.rule.Explains, symptom) && partitions(f.Partitions).contains(p.Topic, p.Number)
	})
}

// isExplainedAnywhere reports whether a rule that explains the running rule has a finding, in whichever partitions.
func (d *diagnosis) isExplainedAnywhere() bool {
	return slices.ContainsFunc(d.Findings, func(f Finding) bool { return slices.Contains(f.rule.Explains, d.rule.Kind) })
}
