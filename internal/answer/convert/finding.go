package convert

import (
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/web/api"
)

func newMessageCount(f *diagnose.Finding) *api.MessageCount {
	switch {
	case f.Messages.Least() == 0:
		return nil
	case !f.Messages.IsExact():
		return &api.MessageCount{Value: f.Messages.Least(), Bound: "atLeast"}
	}
	return &api.MessageCount{Value: f.Messages.Least(), Bound: "exact"}
}

// Diagnosis converts a report to its API form.
func Diagnosis(r diagnose.Report) *api.Diagnosis {
	d := &api.Diagnosis{Findings: make([]api.Finding, len(r.Findings)), Idle: r.Idle}
	d.SilentTopics = (*api.SilentTopics)(r.SilentTopics)
	for _, u := range r.Unchecked {
		d.UncheckedConditions = append(d.UncheckedConditions, api.UncheckedCondition(u))
	}
	for i := range r.Findings {
		d.Findings[i] = Finding(&r.Findings[i])
		d.Findings[i].Exception = r.Findings[i].Exception
	}
	for i := range r.Related[:min(len(r.Related), api.MaxRelated)] {
		d.Related = append(d.Related, api.RelatedFinding{Finding: Finding(&r.Related[i])})
	}
	return d
}

// BriefDiagnosis is like Diagnosis, but shortens the findings for a list of groups.
func BriefDiagnosis(r diagnose.Report, keepsCandidates bool) *api.Diagnosis {
	d := Diagnosis(r)
	for i := range d.Findings {
		abridge(&d.Findings[i], keepsCandidates)
		d.Findings[i].Exception = ""
	}
	for i := range d.Related {
		abridge(&d.Related[i].Finding, false)
		d.Related[i].AffectedGroups = nil
	}
	return d
}

// Finding converts a finding to its API form.
func Finding(f *diagnose.Finding) api.Finding {
	out := f.Statement()
	out.Subject, out.Partitions, out.Members, out.AffectedGroups = subject.ToAPI(f.Subject), f.Partitions, f.Members, newAffectedGroups(f)
	out.Since, out.SinceIsBound, out.Messages, out.Background = api.TimeOf(f.Since), f.SinceIsBound, newMessageCount(f), f.Background
	out.Differential, out.Comparison, out.PlaceEvidence = newDifferential(f.Differential), newComparison(f.Comparison), f.PlaceEvidence
	out.EvidenceRows = f.EvidenceRows
	out.ClientEvent, out.Pods, out.Notification, out.ManualURL = f.ClientEvent, PodReference(f.Pods), ignoredByRule(f), f.Kind.ManualURL()
	return out
}
