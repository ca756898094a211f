package diagnose

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
)

// This file adds the pods to a diagnosis that was made without them: by an earlier release, or for an incident. The earlier verdicts
// take the place of the facts behind them. The pods' hypotheses, the order, the place and the harm check are those of any inquiry.

// Conclusion is the outcome of a finding's inquiry.
type Conclusion struct {
	Severity   Severity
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
	if f := (&podInquiry{pods, p}).explain(); f.is == isTrue {
		return f.pods.Pods
	}
	return nil
}

// IsRestartHarmful reports whether a restart of the members does harm under any of a finding's candidates that remains possible.
func IsRestartHarmful(candidates []rootcause.Candidate) bool {
	all, _ := (&inquiry{memory: newInquiryMemory()}).recall(candidates)
	restart := judgment{hypothesis: &hypothesis{Action: restartsMembers}, isProven: len(candidates) > 0 && candidates[0].IsProven}
	return !isHarmless(append([]judgment{restart}, all...))
}

// Reconsider returns the conclusion that the pods lead to.
func Reconsider(e *Earlier, pods *podfacts.Facts) Conclusion {
	f := &Finding{Kind: e.Kind, Severity: e.Severity, Place: e.Place, ClientEvent: e.ClientEvent}
	q := &inquiry{finding: f, symptom: e.Symptom, pods: &podInquiry{pods, &e.Problem}, memory: newInquiryMemory()}
	q.memory.setAnswer(podsExplain, podsExplain.answer(q))
	if e.Place == inApplication || e.Place == inApplicationOrNetwork { // neither is stated while the coordinator may be failing
		q.memory.setAnswer(coordinatorFails, refuted(""))
	}
	c := Conclusion{Severity: q.severityWithPods(e.IsIgnored), Place: e.Place, Candidates: e.Candidates}
	all, earlier := q.recall(e.Candidates)
	if q.ask(podsExplain).is != isTrue {
		if c.Pods = q.dumpStep(e.Candidates); c.Pods != nil {
			c.Next = dumpPodThreads
		}
		return c
	}
	c.Candidates = nil
	for i := range all {
		j := &all[i]
		candidate := earlier[j.Name]
		if j.pods != nil {
			candidate = rootcause.Candidate{Cause: j.Name, Title: j.Title, Verdict: j.verdict, Evidence: j.describe(), Confirm: cmp.Or(j.check, j.Check)}
		}
		candidate.Verdict, candidate.IsSuspect = j.verdict, false
		c.Candidates = append(c.Candidates, candidate)
	}
	if lead := &all[0]; lead.pods != nil {
		if place, _ := q.place(all); place != rootcause.UnknownPlace || c.Place == "" {
			c.Place = place
		}
		c.Clause = lead.clause
		c.Next, c.Pods = podStep(all)
	} else if !isHarmless(all) {
		c.Next = c.Candidates[0].Confirm
	}
	return c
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
		if q.observationOf(h).is != isTrue {
			// A candidate does not say what supports it. Without a proof or a log, these causes show only the shape of a fault.
			isByComparison := c.Verdict == rootcause.Supported && h.Compared != nil && !c.IsProven && q.finding.ClientEvent == 0
			all = append(all, judgment{hypothesis: h, verdict: c.Verdict, isProven: c.IsProven, isByComparison: isByComparison})
		}
	}
	for i := range catalog {
		if q.observationOf(&catalog[i]).is == isTrue {
			all = append(all, q.judgeHypothesis(&catalog[i]))
		}
	}
	yieldToReadings(all)
	rank(all, func(_, _ judgment) int { return 0 })
	return all, byName
}
