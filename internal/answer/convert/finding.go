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
		d.Findings[i] = newFinding(&r.Findings[i])
		d.Findings[i].Exception = r.Findings[i].Exception
	}
	for i := range r.Related[:min(len(r.Related), api.MaxRelated)] {
		d.Related = append(d.Related, api.RelatedFinding{Finding: newFinding(&r.Related[i])})
	}
	return d
}

// BriefDiagnosis is like NewDiagnosis, but omits the candidate causes, for a list of groups.
func BriefDiagnosis(r diagnose.Report) *api.Diagnosis {
	d := Diagnosis(r)
	for i := range d.Findings {
		omitCandidates(&d.Findings[i])
		d.Findings[i].Exception = ""
	}
	for i := range d.Related {
		omitCandidates(&d.Related[i].Finding)
		d.Related[i].AffectedGroups = nil
	}
	return d
}

func newFinding(f *diagnose.Finding) api.Finding {
	return api.Finding{
		Kind: string(f.Kind), Severity: string(f.Severity), Confidence: string(f.Confidence), Partitions: f.Partitions,
		Members: f.Members, Since: api.TimeOf(f.Since), SinceIsBound: f.SinceIsBound, Messages: newMessageCount(f),
		Background: f.Background, Summary: f.Text.Summary, Evidence: f.Text.Evidence, Remedy: f.Instruction, ManualURL: f.Kind.ManualURL(),
		Differential: newDifferential(f.Differential), Place: string(f.Place), PlaceEvidence: f.PlaceEvidence,
		Notification: ignoredByRule(f), Command: f.Command,
		Subject: subject.ToAPI(f.Subject), ExplainedBy: subject.FindingToAPI(f.ExplainedBy), AffectedGroups: newAffectedGroups(f),
		ClientEvent: f.ClientEvent, Pods: PodReference(f.Pods), Parts: f.Parts,
		Comparison: newComparison(f.Comparison),
	}
}
