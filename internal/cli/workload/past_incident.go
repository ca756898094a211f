package workload

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/web/api"
)

// This file runs the rules' hypotheses about pods on this machine, for a past incident, which was diagnosed without the pods.

// problemOf describes a finding for the rules. g is nil for a past incident.
func (w *Workload) problemOf(g *api.Group, f *api.Finding) *group.Problem {
	p := &group.Problem{
		Kind: diagnose.Kind(f.Kind), Severity: diagnose.Severity(f.Severity), Symptom: symptomOf(f), Now: w.Now, Until: w.Until,
		HasLostMembers: f.Supports("membersLost"),
	}
	if g == nil {
		return p
	}
	p.HasMembers = len(g.Members) > 0
	for i := range g.Members {
		if isAffected(&g.Members[i], f) {
			p.Affected = append(p.Affected, g.Members[i].MemberID)
		}
	}
	for _, l := range cmp.Or(g.Lag, new(api.GroupLag)).Partitions {
		if l.CommittedAt != nil && l.AgeMs != nil {
			p.Commits = append(p.Commits, group.LastCommit{At: int64(*l.CommittedAt), WaitingSince: w.Now - *l.AgeMs})
		}
	}
	return p
}

// candidatesOf reverses the API form of a differential, which may be nil.
func candidatesOf(d *api.Differential) (all []rootcause.Candidate) {
	for i, c := range cmp.Or(d, new(api.Differential)).Candidates {
		all = append(all, rootcause.Candidate{
			Cause: c.Cause, Title: c.Title, Verdict: rootcause.Verdict(c.Verdict), Evidence: c.Evidence, Confirm: c.Confirm,
			IsProven: i == 0 && d.Proven, IsSuspect: slices.Contains(d.Suspects, c.Cause),
		})
	}
	return all
}

// ExplainPast sets the report's cause if the pods explain a past incident, which may be nil. The incident keeps its own diagnosis.
func (r *Report) ExplainPast(i *api.Incident) {
	if r.w == nil || i == nil {
		return
	}
	earlier := &group.Earlier{Problem: *r.w.problemOf(nil, &i.Finding), Place: rootcause.Place(i.Finding.Place)}
	if i.Cause != "" {
		earlier.Candidates = []rootcause.Candidate{{Cause: i.Cause, Verdict: rootcause.Supported}}
	}
	if c := group.DiagnoseWithPods(earlier, r.w.facts); c.Clause != "" {
		r.Cause = r.w.nameCause(convert.PodReference(c.Pods), c.Next)
	}
}
