package score

import (
	"slices"
	"strings"
)

const causePrefix = "cause/"

// isInMatrix reports whether the scenario is graded by the cause that its answer leads with.
func (t *Truth) isInMatrix() bool { return t.Fault != "" && t.Cohort != "" }

// leadingCause returns the term of the cause that a finding leads with, or "" if it has none.
func (f *finding) leadingCause() string {
	if f.Differential == nil || f.Differential.Cause == nil {
		return ""
	}
	return causePrefix + *f.Differential.Cause
}

// judgeLead returns the verdict for a scenario of the matrix.
func (j *judge) judgeLead() verdict {
	if !j.hasProblem() && !j.isExpectedWait() {
		return silent
	}
	first := &j.group.Diagnosis.Findings[0]
	switch cause := first.leadingCause(); {
	case j.isCause(cause) || cause == "" && j.isCause(first.Kind):
		return right
	case !j.isTrue(first.Kind) || cause != "" && !j.isTrue(cause):
		return wrong
	case j.suspectsCause():
		return amongThree
	}
	return symptom
}

// isExpectedWait reports whether the first finding names a fault that ends by itself, and is therefore only informational.
func (j *judge) isExpectedWait() bool {
	return !j.Ongoing && j.group != nil && len(j.group.Diagnosis.Findings) > 0 && j.isCause(j.group.Diagnosis.Findings[0].Kind)
}

// suspects returns the terms of the causes that a finding names together, because it cannot tell them apart.
func (f *finding) suspects() (terms []string) {
	for i := 0; f.Differential != nil && i < len(f.Differential.Suspects); i++ {
		terms = append(terms, causePrefix+f.Differential.Suspects[i])
	}
	return terms
}

// suspectsCause reports whether the first finding has a true cause among its suspects.
func (j *judge) suspectsCause() bool {
	return j.hasProblem() && slices.ContainsFunc(j.group.Diagnosis.Findings[0].suspects(), j.isCause)
}

// checkCandidates finds out whether the answer lists the true causes, and whether it knows the place.
func (j *judge) checkCandidates() {
	d := &j.group.Diagnosis
	causes := slices.DeleteFunc(slices.Clone(j.Causes), func(term string) bool { return !strings.HasPrefix(term, causePrefix) })
	j.listsCause = len(causes) > 0 && !slices.ContainsFunc(causes, func(cause string) bool { return !d.lists(cause) }) ||
		slices.ContainsFunc(d.Findings, func(f finding) bool { return (f.Severity != "info" || j.isExpectedWait()) && j.isCause(f.Kind) })
	j.hasPlace = j.hasProblem() && d.Findings[0].hasPlace()
}
