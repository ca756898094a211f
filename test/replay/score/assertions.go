package score

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file grades what a finding asserts beyond its kind: its cause, its place, its exclusions and its fix.

// These are the values of Truth.Places.
const (
	Cluster     = "cluster"
	Application = "application"
	Network     = "network"
	Traffic     = "traffic"
)

// failAssertion notes a false cause, place or exclusion, or a harmful fix.
func (j *judge) failAssertion(kind string, f *finding, at time.Time, text string) {
	if j.errors[kind] == "" {
		j.falseAssertions = append(j.falseAssertions, kind)
	}
	j.fail(kind, "%v after the fault: %s: %s. %s", at.Sub(j.Run.origin()).Round(time.Second), f.Kind, f.Summary, text)
}

// checkAssertions grades the findings of one instant. Once the workload has ended, it is also true that the application stopped.
func (j *judge) checkAssertions(d *diagnosis, at time.Time) {
	hasEnded := at.After(j.Ended)
	for i := range d.Findings {
		f := &d.Findings[i]
		j.checkExplainedBy(f, at)
		for _, cause := range f.supportedCauses() {
			if !j.isTrueAt(cause, at) {
				j.failAssertion(cause, f, at, f.Evidence)
			}
		}
		isIn := func(place string) bool {
			isTemporary := place == Application && hasEnded || place == Cluster && j.duringRestart(at) || j.isDisturbedIn(place, at)
			return isTemporary || slices.Contains(j.Places, place) || slices.Contains(j.Places, place+":"+f.Kind)
		}
		if f.hasPlace() && !isIn(f.Place) && (f.Place != "applicationOrNetwork" || !isIn(Application) && !isIn(Network)) {
			j.failAssertion("place "+f.Place, f, at, f.PlaceEvidence)
		}
		for _, h := range harms {
			if f.Severity != "info" && h.harms(j.Truth) && h.advice.MatchString(f.FullRemedy()) {
				j.failAssertion("advice to "+h.name, f, at, f.FullRemedy())
			}
		}
	}
	if at.After(j.Began) && !hasEnded { // afterward, a finding may be about the stop alone
		j.checkExclusions(d, at)
	}
}

func (f *finding) hasPlace() bool { return f.Place != "" && f.Place != "unknown" }

// supportedCauses returns the terms of all causes that a finding asserts.
func (f *finding) supportedCauses() []string {
	if all := f.causes("supported"); all != nil || f.leadingCause() == "" {
		return all
	}
	return []string{f.leadingCause()} // a list of groups omits the candidates
}

// causes returns the terms of the candidates that have a verdict.
func (f *finding) causes(verdict string) (terms []string) {
	for i := 0; f.Differential != nil && i < len(f.Differential.Candidates); i++ {
		if c := f.Differential.Candidates[i]; c.Verdict == verdict {
			terms = append(terms, causePrefix+c.Cause)
		}
	}
	return terms
}

// checkExclusions finds a true cause that is ruled out. It may be ruled out for one finding if another has it as a candidate.
func (j *judge) checkExclusions(d *diagnosis, at time.Time) {
	for i := range d.Findings {
		f := &d.Findings[i]
		for _, cause := range f.causes("ruledOut") {
			if j.isCause(cause) && !d.lists(cause) {
				n := slices.IndexFunc(f.Differential.Candidates, func(c candidate) bool { return causePrefix+c.Cause == cause })
				j.failAssertion("ruled out "+cause, f, at, f.Differential.Candidates[n].Evidence)
			}
		}
	}
}

// lists reports whether a finding has a cause as a candidate that is not ruled out.
func (d *diagnosis) lists(cause string) bool {
	return slices.ContainsFunc(d.Findings, func(f finding) bool {
		return slices.Contains(f.causes("supported"), cause) || slices.Contains(f.causes("cannotTell"), cause)
	})
}

// harms lists advice that makes some faults worse. It reads the sentences, so that it does not depend on how kraftside
// classifies its own fixes. A sentence that begins with a condition is a check, not a fix.
var harms = []struct {
	name   string
	advice *regexp.Regexp
	harms  func(*Truth) bool
}{
	{"tune timeouts", command(`(raise|increase|lower|reduce) [^ ]*(session\.timeout|max\.poll)`), func(t *Truth) bool {
		return !slices.Contains(t.Places, Application) || t.hasCause("badRecord")
	}},
	{"use static membership", command(`(set group\.instance\.id|use static membership)`), func(t *Truth) bool { return t.Ongoing }},
	{"restart", command(`restart `), func(t *Truth) bool {
		return t.hasCause("commitsFail", "coordinatorFault", "stateRestore", "sinkBlocked")
	}},
	{"add members", command(`(unless [^,]*, )?(scale up|add (members|consumers))`), func(t *Truth) bool {
		return t.hasCause("processingSlowed", "slowFetching", "quota", "hotPartition", "badRecord")
	}},
	{"skip messages", command(`(skip|reset)[^.]*(--shift-by|--to-latest)`), func(t *Truth) bool { return t.Ongoing }},
}

func command(pattern string) *regexp.Regexp { return regexp.MustCompile(`(?i)(^|\. )` + pattern) }

func (t *Truth) hasCause(names ...string) bool {
	return slices.ContainsFunc(t.Causes, func(term string) bool { return slices.Contains(names, strings.TrimPrefix(term, causePrefix)) })
}
