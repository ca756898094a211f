package convert

import (
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/web/api"
)

func newDifferential(r *rootcause.Result) *api.Differential {
	if r == nil {
		return nil
	}
	d := &api.Differential{Symptom: string(r.Symptom)}
	if leading := r.Leading(); leading != nil {
		d.Cause, d.SharedID, d.Proven = &leading.Cause, leading.SharedID, leading.IsProven
	}
	for _, c := range r.Candidates {
		if c.IsSuspect {
			d.Suspects = append(d.Suspects, c.Cause)
		}
		d.Candidates = append(d.Candidates, api.Candidate{
			Cause: c.Cause, Title: c.Title, Verdict: string(c.Verdict), Evidence: c.Evidence, Confirm: c.Confirm,
		})
	}
	return d
}

// abridge removes what only the answer about a single subject shows. The verdicts on the possible causes are most of a finding's size.
func abridge(f *api.Finding, keepsCandidates bool) {
	f.Parts, f.Comparison, f.EvidenceRows = nil, nil, nil
	if f.Differential != nil && !keepsCandidates {
		f.Differential.Candidates = nil
	}
}
