package diagnose

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
)

// This file holds the parts of a conclusion that refer to the pods.

// MayBeIntended reports whether findings of this kind are informational while the brokers cannot tell if the group should be
// consuming. Kubernetes may know more.
func (k Kind) MayBeIntended() bool {
	return k == "noConsumers" || k == "stuck" || k == "rebalanceWaiting"
}

// Symptom returns the effect that findings of this kind report, or "" if they name their own cause.
func (k Kind) Symptom() rootcause.Symptom {
	if r := defined[k]; r != nil && !r.NamesCause {
		return r.Symptom
	}
	return ""
}

// PodsMayExplain reports whether the pods could give a finding a cause. Its cause, which may be "", must then be unknown, or say no more
// than that a process has stopped.
func PodsMayExplain(k Kind, cause string, place rootcause.Place) bool {
	if symptom := k.Symptom(); symptom == "" || symptom == repeating || symptom == skipping {
		return false
	}
	isVague := cause == "" || slices.ContainsFunc(catalog, func(h hypothesis) bool { return h.Name == cause && h.OnlyStopped })
	return isVague && place != inCluster && place != inTraffic
}

// consultPods gives an informational finding a cause if the pods show one, and the group has no problem that they could explain
// instead. It reports whether it did.
func (d *diagnosis) consultPods(f *Finding) bool {
	hasProblem := func(f Finding) bool { return f.Severity != Info }
	if d.podFacts() == nil || !f.Kind.MayBeIntended() || slices.ContainsFunc(d.Findings, hasProblem) {
		return false
	}
	q := d.inquire(f)
	if q.ask(podsExplain).is != isTrue {
		return false
	}
	f.Severity = q.severityWithPods(d.settings.Ignore)
	q.conclude()
	return true
}

// severityWithPods makes a group without members a warning if its pods are failing, because those are meant to run. Only a request
// that supplies the pods sees that, so it never leads to a notification.
func (q *inquiry) severityWithPods(isIgnored bool) Severity {
	f, shown := q.finding, q.ask(podsExplain)
	isFailing := shown.is == isTrue && shown.pods.isFailing
	if isFailing && f.Severity == Info && f.Kind == "noConsumers" && !isIgnored {
		return Warning
	}
	return f.Severity
}

// podStep returns the next step for a leading cause that the pods show: its fix if that is harmless, and otherwise its check.
func podStep(all []judgment) (next string, _ *podfacts.Reference) {
	lead := &all[0]
	reference := lead.pods.Reference
	fix := lead.fix
	if lead.Reported == nil { // otherwise the hypothesis's own fix is about the logged error
		fix = cmp.Or(fix, lead.Fix)
	}
	if fix != "" && isHarmless(all) {
		return fix, &reference
	}
	reference.Step = lead.pods.checkStep
	return cmp.Or(lead.check, lead.Check), &reference
}

// dumpStep returns the pod whose thread dump would tell the suspects of a stall apart, or nil. The pod's log has been searched already.
func (q *inquiry) dumpStep(candidates []rootcause.Candidate) *podfacts.Reference {
	mayBeBlocked := func(c rootcause.Candidate) bool {
		return c.IsSuspect && (c.Cause == "application" || c.Cause == "memberStopped")
	}
	if q.pods == nil || q.symptom != stalled || !slices.ContainsFunc(candidates, mayBeBlocked) || q.finding.ClientEvent != 0 {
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
		if j.verdict == rootcause.Supported && j.clientEvent != 0 {
			return j.clientEvent
		}
	}
	return 0
}
