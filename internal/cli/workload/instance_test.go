package workload

import (
	"slices"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// diagnoseWithPods stands in for an instance that has received the workload's facts.
func (w *Workload) diagnoseWithPods(g *api.Group) {
	all, lead := g.Diagnosis.Findings, Lead(g.Diagnosis)
	for i := range all {
		if f := &all[i]; f.Differential != nil || f == lead && symptomOf(f) != "" {
			w.reconsider(g, f)
		}
	}
	slices.SortStableFunc(all, func(a, b api.Finding) int {
		return diagnose.Severity(a.Severity).Compare(diagnose.Severity(b.Severity))
	})
}

// reconsider copies the rules' conclusion into a finding.
func (w *Workload) reconsider(g *api.Group, f *api.Finding) {
	c := group.DiagnoseWithPods(&group.Earlier{
		Problem: *w.problemOf(g, f), Place: rootcause.Place(f.Place), Candidates: candidatesOf(f.Differential), IsIgnored: g.Ignored,
		ClientEvent: f.ClientEvent,
	}, w.facts)
	f.Severity, f.Pods = string(c.Severity), convert.PodReference(c.Pods)
	if c.Next != "" {
		setStep(f, c.Next, "")
	}
	if c.Next != "" && c.Pods == nil { // the pods make the earlier fix harmful
		f.Remedy, f.Command = c.Next, ""
	}
	if c.Clause == "" {
		return
	}
	if f.Place != string(c.Place) {
		f.Place, f.PlaceEvidence = string(c.Place), ""
		setPart(f, shortanswer.Where, c.Place.Sentence())
	}
	f.Confidence, f.Summary = "likely", describe.Finding(f, w.Clock).What+", probably because "+c.Clause
	f.Differential = &api.Differential{Symptom: string(symptomOf(f)), Cause: &f.Pods.Cause}
	for _, one := range c.Candidates {
		f.Differential.Candidates = append(f.Differential.Candidates, api.Candidate{
			Cause: one.Cause, Title: one.Title, Verdict: string(one.Verdict), Evidence: one.Evidence, Confirm: one.Confirm,
		})
	}
}
