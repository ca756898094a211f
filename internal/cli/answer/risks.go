package answer

import (
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/web/api"
)

// Risks is the output of `risks`.
type Risks struct {
	// Risks, Accepted and NotChecked are as in api.RiskList.
	Risks      []api.Risk `json:"risks"`
	Accepted   int        `json:"accepted"`
	NotChecked []string   `json:"notChecked,omitempty"`
	Scope
	// AreSaved is set if the reassignments have been written to their files.
	AreSaved bool `json:"-"`
}

// Checked returns the error for the exit code of risks --check.
func (a *Risks) Checked() error {
	if len(a.Risks) > 0 {
		return &cli.Error{Code: cli.Found}
	}
	return a.Lacking()
}

// Text prints each risk with its trigger, its effect and its fix.
func (a *Risks) Text(t *display.Text) {
	paragraph(t)
	switch {
	case len(a.Risks) > 0:
		t.Printf("%s\n", t.Yellow(humanize.Count(len(a.Risks), "risk")+", worst first"))
	case a.Lacking() != nil || len(a.NotChecked) > 0:
		t.Printf("no risk found in what could be checked\n")
	default:
		t.Sentence(t.Bold(t.Green("NO RISK SEEN"))+"  ", "checked the failure of each broker, disk, rack and controller, and the brokers' "+
			"settings and balance", len("NO RISK SEEN  "))
	}
	for i := range a.Risks {
		document.Print(t, a.section(&a.Risks[i]))
	}
	var notes []api.Part
	if a.Accepted > 0 {
		notes = append(notes, document.Text("Rules", fmt.Sprintf("They accept %s.", humanize.Count(a.Accepted, "further risk"))))
	}
	if notes = document.Filled(append(notes, document.Text("Unseen", humanize.Escape(strings.Join(a.NotChecked, " "))))...); notes != nil {
		paragraph(t)
		document.PrintParts(t, notes...)
	}
}

func (a *Risks) section(r *api.Risk) api.Section {
	parts := []api.Part{document.Text("If", humanize.Escape(r.Trigger)), document.Text("Then", humanize.Escape(r.Effect))}
	steps := r.Fix.Steps
	if r.Fix.File != "" && !a.AreSaved {
		steps = append([]api.FixStep{{Text: "Add --save-plans to write " + r.Fix.File + "."}}, steps...)
	}
	label := "Fix"
	for _, step := range steps {
		part := document.Text(label, humanize.Escape(step.Text))
		part.Command, label = humanize.Escape(step.Command), ""
		parts = append(parts, part)
	}
	if s := r.Fix.Safety; s != nil {
		parts = append(parts, document.Text("whatif", humanize.Escape(verdictOnFix(s))))
	}
	return api.Section{Title: humanize.Name(r.Kind), Headline: humanize.Escape(r.Summary), Parts: parts}
}

func verdictOnFix(s *api.Safety) string {
	sentences := []string{humanize.Sentence(s.Verdict)}
	if s.Verdict != safety.Safe {
		sentences = append(sentences, s.Reason)
	}
	return strings.Join(append(append(sentences, s.Costs...), s.Limits...), " ")
}
