package api

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/differential"
	"github.com/kraftside/kraftside/internal/human"
)

// result is the inverse of newDifferential.
func (d *Differential) result() *differential.Result {
	r := &differential.Result{Symptom: differential.Symptom(d.Symptom)}
	for _, c := range d.Candidates {
		r.Candidates = append(r.Candidates, differential.Candidate{
			Cause: c.Cause, Title: c.Title, Verdict: differential.Verdict(c.Verdict), Evidence: c.Evidence, Confirm: c.Confirm,
			IsSuspect: slices.Contains(d.Suspects, c.Cause),
		})
	}
	return r
}

// describeCause passes the lines between a finding's evidence and its next step to add.
func (f *Finding) describeCause(add func(label, line string)) {
	add("  where", human.Escape(strings.TrimSpace(differential.Place(f.Place).Sentence()+" "+f.PlaceEvidence)))
	switch d := f.Differential; {
	case d == nil || len(d.Candidates) == 0:
	case d.Cause == nil:
		add("  why", human.Escape(d.result().Prose()))
	default:
		add("  also", human.Escape(d.result().Prose()))
	}
}

// describeVerdicts passes a line for each undecided and each excluded cause to add. An exclusion shows only its fact, because a
// title can be broader than the test. d may be nil.
func (d *Differential) describeVerdicts(add func(label, line string)) {
	if d == nil {
		return
	}
	var facts []string
	for _, c := range d.Candidates {
		switch differential.Verdict(c.Verdict) {
		case differential.CannotTell:
			add("  cannot tell", human.Escape(strings.TrimSpace(c.Title+". "+c.Evidence+" "+c.Confirm)))
		case differential.RuledOut:
			if !slices.Contains(facts, c.Evidence) {
				facts = append(facts, c.Evidence)
				add("  checked", human.Escape(c.Evidence))
			}
		}
	}
}
