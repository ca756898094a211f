package describe

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// resultOf is the inverse of newDifferential.
func resultOf(d *api.Differential) *rootcause.Result {
	r := &rootcause.Result{Symptom: rootcause.Symptom(d.Symptom)}
	for _, c := range d.Candidates {
		r.Candidates = append(r.Candidates, rootcause.Candidate{
			Cause: c.Cause, Title: c.Title, Verdict: rootcause.Verdict(c.Verdict), Evidence: c.Evidence, Confirm: c.Confirm,
			IsSuspect: slices.Contains(d.Suspects, c.Cause),
		})
	}
	return r
}

// describeCause passes the lines between a finding's evidence and its next step to add.
func describeCause(f *api.Finding, add func(label, line string)) {
	add("  where", humanize.Escape(strings.TrimSpace(rootcause.Place(f.Place).Sentence()+" "+f.PlaceEvidence)))
	switch d := f.Differential; {
	case d == nil || len(d.Candidates) == 0:
	case d.Cause == nil:
		add("  why", humanize.Escape(resultOf(d).Prose()))
	default:
		add("  also", humanize.Escape(resultOf(d).Prose()))
	}
}
