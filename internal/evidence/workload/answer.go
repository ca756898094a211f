package workload

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/rules/rootcause"
	"github.com/kraftside/kraftside/web/api"
)

// This file revises what a sidecar has concluded without Kubernetes.

// vagueCauses lists the causes that say only that a process has stopped. Any other cause that the brokers or the log support lies
// deeper than the pod's state, which is then its consequence.
var vagueCauses = []string{"crashed", "membersRestart", "sessionTimeout", "membersLost", "memberStopped", "stopped", "staleInstance"}

func hasDeeperCause(f *api.Finding, cause string) bool {
	isOutside := f.Place == string(rootcause.InCluster) || f.Place == string(rootcause.InTraffic)
	return isOutside || cause != "" && !slices.Contains(vagueCauses, cause)
}

// CheckAgainst drops the workload's cause unless it fits a past incident, which may be nil. A pod that was stopped on purpose does not
// explain why the remaining members stalled.
func (r *Report) CheckAgainst(i *api.Incident) {
	if r.Cause == nil {
		return
	}
	isFailure := r.Cause.Cause == oomKilled || r.Cause.Cause == crashed
	if i == nil || hasDeeperCause(&i.Finding, i.Cause) {
		r.Cause = nil
	} else if kind := i.Finding.Kind; kind != "noConsumers" && kind != "rebalanceStorm" && !(isFailure && (kind == "crashLoop" || kind == "stuck")) {
		r.Cause = nil
	}
}

// Revise makes the group's leading finding name the workload's cause. It drops that cause if the finding has a deeper one.
func (r *Report) Revise(g *api.Group) {
	if r.w == nil || g == nil {
		return
	}
	f := Lead(g.Diagnosis)
	if f == nil || symptomOf(f) == "" || f.Answer == nil {
		r.Cause = nil
		return
	}
	if hasDeeperCause(f, *cmp.Or(cmp.Or(f.Differential, new(api.Differential)).Cause, new(""))) {
		r.Cause = nil
	}
	if r.Cause == nil {
		r.suggestDump(f)
		return
	}
	r.leadWithCause(f)
	// Pods that fail are meant to be running.
	if isFailing := len(r.Cause.troubles) > 0; isFailing && f.Severity == "info" && f.Kind == "noConsumers" && !g.Ignored {
		f.Severity = "warning"
		slices.SortStableFunc(g.Diagnosis.Findings, func(a, b api.Finding) int { return compareBool(a.Severity == "info", b.Severity == "info") })
	}
}

func (r *Report) leadWithCause(f *api.Finding) {
	c := r.Cause
	f.Parts, f.Instruction = nil, "" // they describe the replaced cause
	f.Differential = cmp.Or(f.Differential, &api.Differential{Symptom: string(symptomOf(f))})
	if c.Next != "" {
		f.Answer.Next, f.Answer.Command = c.Next, c.Command
		f.Remedy, f.Command = strings.TrimSpace(c.Next+" "+c.Command), c.Command
	}
	// An application also crashes when the cluster fails it, so a doubt about the cluster remains.
	mayBeConsequence := c.Revision == 0 && (c.Cause == crashed || c.Cause == hung || c.Cause == probeFailed)
	if f.Place != string(rootcause.UnknownPlace) || !mayBeConsequence {
		f.Place, f.PlaceEvidence, f.Answer.Where = string(rootcause.InApplication), "", "In the application: "+r.Title()+"."
	}
	if f.Differential.Cause != nil { // the summary names that cause
		f.Summary = f.Answer.What
	}
	f.Answer.Why, f.Evidence = c.Why, strings.TrimSpace(c.Why+" "+f.Evidence)
	candidates := slices.DeleteFunc(f.Differential.Candidates, func(other api.Candidate) bool { return other.Cause == c.Cause })
	f.Differential.Cause, f.Differential.Proven, f.Differential.Suspects = &c.Cause, false, nil
	f.Differential.Candidates = slices.Insert(candidates, 0, api.Candidate{
		Cause: c.Cause, Title: titles[c.Cause], Verdict: string(rootcause.Supported), Evidence: c.Why,
	})
}

var titles = map[string]string{
	oomKilled: "an OOM kill", crashed: "a crash", probeFailed: "a failing probe", hung: "a hung consumer", imagePull: "an image that cannot be pulled",
	cannotStart: "a pod that cannot start", unschedulable: "a pod that cannot be scheduled", scaledDown: "a scale-down", suspended: "a suspended CronJob",
	nodeDown: "a node that is not ready", evicted: "an eviction", podDeleted: "a deleted pod", rolledOut: "a rollout",
}

// suggestDump replaces the step for a stall without a cause, if the owner's pod is running. Its log has been searched already.
func (r *Report) suggestDump(f *api.Finding) {
	pods := r.w.affectedPods()
	mayHang := f.Differential != nil && slices.Contains(f.Differential.Suspects, "application") && symptomOf(f) == rootcause.Stalled
	if mayHang && f.ClientEvent == 0 && len(pods) > 0 && pods[0].isActive() && r.w.troubleOf(pods[0]) == nil {
		f.Answer.Next, f.Answer.Command = r.w.threadDump(pods[0])
	}
}

// Complete adds the workload to an answer, and replaces addresses with pod names. last is the answer's episode, or nil.
func (r *Report) Complete(a *api.Answer, last *api.Episode) {
	if r.w == nil {
		a.Pods = "Not used: " + r.NotUsed + "."
		return
	}
	w, names := r.w, r.Names()
	texts := []*string{&a.What, &a.Where, &a.Why, &a.Next}
	for i := range a.Owners {
		texts = append(texts, &a.Owners[i])
	}
	for i := range a.Also {
		texts = append(texts, &a.Also[i])
	}
	explainsRebalance := false
	if a.Rebalance != nil && last != nil {
		texts = append(texts, &a.Rebalance.Why, &a.Rebalance.Cost, &a.Rebalance.Advice)
		if _, why := w.describeExits(w.departed(int64(last.StartedAt), int64(a.Rebalance.At)), "Because"); why != "" {
			a.Rebalance.Why, explainsRebalance = why, true
		}
	}
	for _, text := range texts {
		*text = names.Replace(*text)
	}
	sentences := []string{r.Kind + strings.TrimPrefix(r.Title(), strings.ToLower(r.Kind)) + ", " + r.Found() + "."}
	switch showsCause := r.Cause != nil && a.Kind != ""; {
	case showsCause:
		if a.Rebalance, a.NotChecked = nil, ""; strings.Contains(a.Where, r.Title()) {
			sentences[0] = "F" + r.Found()[1:] + "."
		}
	case explainsRebalance:
		sentences = append(sentences, w.describeState(false))
	default:
		sentences = append(sentences, r.State, w.describeLatest())
	}
	a.Pods = strings.Join(strings.Fields(strings.Join(append(sentences, r.Notes...), " ")), " ")
}

// describeLatest returns a sentence about a rollout shortly before the problem, or else about the latest departure, or "".
func (w *Workload) describeLatest() string {
	r := w.rolloutAround(w.Onset)
	if r != nil && slices.ContainsFunc(w.affectedPods(), func(p *pod) bool { return w.revisionOf(p) == r }) {
		return "The problem began around " + w.describeRollout(r) + "."
	}
	last := w.departed(cmp.Or(w.Onset, w.Now)-rolloutLead, w.Now)
	if len(last) == 0 || last[0].exit == nil || last[0].exit.pod == "" || w.pod(last[0].exit.pod) != nil && w.troubleOf(w.pod(last[0].exit.pod)) != nil {
		return ""
	}
	e := last[0].exit
	if e.cause == rolledOut || e.cause == scaledDown {
		return w.describeExit(e)
	}
	return w.describeExit(e) + w.describeDelay(last[0])
}
