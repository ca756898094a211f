package group

import (
	"cmp"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"slices"
)

// This file adds the pods to a diagnosis that was made without them, such as the diagnosis of a past incident. The earlier verdicts
// take the place of the facts behind them. The pods' hypotheses, the order, the place and the harm check are those of any inquiry.

// Conclusion is the outcome of a finding's inquiry.
type Conclusion struct {
	Severity   engine.Severity
	Place      rootcause.Place
	Candidates []rootcause.Candidate
	// Clause states the leading cause if the pods show it, so that it can follow "because".
	Clause string
	// Next replaces the finding's next step, unless it is empty. Pods is as in Finding.
	Next string
	Pods *podfacts.Reference
}

// Earlier is a finding that was diagnosed without the pods.
type Earlier struct {
	Problem
	Place      rootcause.Place
	Candidates []rootcause.Candidate
	// IsIgnored is set if a group rule ignores the group. ClientEvent is as in Finding.
	IsIgnored   bool
	ClientEvent int
}

// FailingPods returns the numbers of the pods whose failures fit a problem, even if it has a deeper cause.
func FailingPods(p *Problem, pods *podfacts.Facts) []int {
	if f := (&podInquiry{pods, p}).explain(); f.Is == infer.True {
		return f.Pods.Pods
	}
	return nil
}

// IsRestartHarmful reports whether a restart of the members does harm under any of a finding's candidates that remains possible.
func IsRestartHarmful(candidates []rootcause.Candidate) bool {
	all, _ := inquireAfterward(new(engine.Finding)).recall(candidates)
	restart := judgment{Hypothesis: &hypothesis{Action: infer.RestartsMembers}, IsProven: len(candidates) > 0 && candidates[0].IsProven}
	return !infer.IsHarmless(append([]judgment{restart}, all...))
}

// DiagnoseWithPods returns the conclusion that the pods lead to.
func DiagnoseWithPods(e *Earlier, pods *podfacts.Facts) Conclusion {
	f := &engine.Finding{Kind: e.Kind, Severity: e.Severity, Place: e.Place, ClientEvent: e.ClientEvent}
	q := inquireAfterward(f)
	q.Symptom, q.pods, q.Pods = e.Symptom, &podInquiry{pods, &e.Problem}, podsExplain
	q.Memory.SetAnswer(podsExplain, q.causeInPods())
	if e.Place == inApplication || e.Place == inApplicationOrNetwork { // neither is stated while the coordinator may be failing
		q.Memory.SetAnswer(coordinatorFails, infer.Refuted(""))
	}
	c := Conclusion{Severity: q.severityWithPods(e.IsIgnored), Place: e.Place, Candidates: e.Candidates}
	all, earlier := q.recall(e.Candidates)
	if q.Ask(podsExplain).Is != infer.True {
		if c.Pods = q.dumpStep(e.Candidates); c.Pods != nil {
			c.Next = dumpPodThreads
		}
		return c
	}
	c.Candidates = nil
	for i := range all {
		j := &all[i]
		candidate := earlier[j.Name]
		if j.Pods != nil {
			candidate = rootcause.Candidate{Cause: j.Name, Title: j.Title, Verdict: j.Verdict, Evidence: j.Describe(),
				Confirm: cmp.Or(j.RefinedCheck, j.Check)}
		}
		candidate.Verdict, candidate.IsSuspect = j.Verdict, false
		c.Candidates = append(c.Candidates, candidate)
	}
	if lead := &all[0]; lead.Pods != nil {
		if place, _ := q.place(all); place != rootcause.UnknownPlace || c.Place == "" {
			c.Place = place
		}
		c.Clause = lead.Clause
		c.Next, c.Pods = podStep(all)
	} else if !infer.IsHarmless(all) {
		c.Next = c.Candidates[0].Confirm
	}
	return c
}

// inquireAfterward returns an inquiry that has no facts to examine.
func inquireAfterward(f *engine.Finding) *inquiry {
	q := new(inquiry)
	q.Inquiry = infer.Start(q, nil, f, catalog)
	return q
}

// recall returns the judgments of earlier candidates together with the pods', most probable first, and those candidates by name.
func (q *inquiry) recall(candidates []rootcause.Candidate) (all []judgment, byName map[string]rootcause.Candidate) {
	byName = make(map[string]rootcause.Candidate)
	for _, c := range candidates {
		h := &hypothesis{Name: c.Cause}
		if i := slices.IndexFunc(catalog, func(h hypothesis) bool { return h.Name == c.Cause }); i >= 0 {
			h = &catalog[i]
		}
		byName[c.Cause] = c
		if q.ObservationOf(h).Is != infer.True {
			// A candidate does not say what supports it. Without a proof or a log, these causes show only the shape of a fault.
			isByComparison := c.Verdict == rootcause.Supported && h.Compared != nil && !c.IsProven && q.Finding.ClientEvent == 0
			all = append(all, judgment{Hypothesis: h, Verdict: c.Verdict, IsProven: c.IsProven, IsByComparison: isByComparison})
		}
	}
	for i := range catalog {
		if q.ObservationOf(&catalog[i]).Is == infer.True {
			all = append(all, q.JudgeHypothesis(&catalog[i]))
		}
	}
	infer.YieldToApplicationEvidence(all)
	infer.Rank(all, func(_, _ judgment) int { return 0 })
	return all, byName
}
