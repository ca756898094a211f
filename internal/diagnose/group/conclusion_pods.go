package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"slices"
)

// This file holds the parts of a conclusion that refer to the pods.

// PodsMayExplain reports whether the pods could give a finding a cause. Its cause, which may be "", must then be unknown, or say no more
// than that a process has stopped.
func PodsMayExplain(k engine.Kind, cause string, place rootcause.Place) bool {
	if symptom := k.UnexplainedSymptom(); symptom == "" || symptom == repeating || symptom == skipping {
		return false
	}
	isVague := cause == "" || slices.ContainsFunc(catalog, func(h hypothesis) bool { return h.Name == cause && h.IsVague })
	return isVague && place != inCluster && place != inTraffic
}

// consultPods gives an informational finding a cause if the pods show one, and the group has no problem that they could explain
// instead.
func (d *diagnosis) consultPods(f *engine.Finding) {
	if d.podFacts() == nil || !f.Kind.MayBeIntended() || slices.ContainsFunc(d.Findings, engine.IsProblem) {
		return
	}
	q := d.inquire(f)
	if q.Ask(podsExplain).Is != infer.True {
		return
	}
	f.Severity = q.severityWithPods(d.settings.Ignore)
	q.conclude()
}

// severityWithPods makes a group without members a warning if its pods are failing, because those are meant to run. Only a request
// that supplies the pods sees that, so it never leads to a notification.
func (q *inquiry) severityWithPods(isIgnored bool) engine.Severity {
	f, shown := q.Finding, q.Ask(podsExplain)
	isFailing := shown.Is == infer.True && shown.Pods.IsFailing
	if isFailing && f.Severity == engine.Info && f.Kind == "noConsumers" && !isIgnored {
		return engine.Warning
	}
	return f.Severity
}

// podStep returns the next step for a leading cause that the pods show: its fix if that is harmless, and otherwise its check.
func podStep(all []judgment) (next string, _ *podfacts.Reference) {
	lead := &all[0]
	reference := lead.Pods.Reference
	fix := lead.RefinedFix
	if lead.Reported == nil { // otherwise the hypothesis's own fix is about the logged error
		fix = cmp.Or(fix, lead.Fix)
	}
	if fix != "" && infer.IsHarmless(all) {
		return fix, &reference
	}
	reference.Step = lead.Pods.CheckStep
	return cmp.Or(lead.RefinedCheck, lead.Check), &reference
}

// dumpStep returns the pod whose thread dump would tell the suspects of a stall apart, or nil. The pod's log has been searched already.
func (q *inquiry) dumpStep(candidates []rootcause.Candidate) *podfacts.Reference {
	mayBeBlocked := func(c rootcause.Candidate) bool {
		return c.IsSuspect && (c.Cause == "application" || c.Cause == "memberStopped")
	}
	if q.pods == nil || q.Symptom != stalled || !slices.ContainsFunc(candidates, mayBeBlocked) || q.Finding.ClientEvent != 0 {
		return nil
	}
	if pod := q.pods.podToDump(); pod != 0 {
		return &podfacts.Reference{Pods: []int{pod}, Step: podfacts.DumpThreads}
	}
	return nil
}

// reportedEvent returns the event in the application's log that the first supported cause with one rests on, or 0. The log of a
// failing pod shows how it ended.
func reportedEvent(all []judgment) int {
	for _, j := range all {
		if j.Verdict == rootcause.Supported && j.ClientEvent != 0 {
			return j.ClientEvent
		}
	}
	return 0
}
