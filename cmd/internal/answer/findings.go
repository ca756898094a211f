package answer

import (
	"slices"

	"github.com/kraftside/kraftside/internal/display"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/web/api"
)

// findingRows returns the table rows for a group's diagnosis.
func findingRows(lines []sentence.LabeledLine) (out rows) {
	for _, l := range lines {
		out.add(l.Label, l.Line)
	}
	return out
}

// bySeverity colors text according to the severity of finding f.
func bySeverity(t *display.Text, text string, f *api.Finding) string {
	return t.Severity(text, f.Severity == "critical", f.Severity == "warning")
}

// findingText prints a finding as a paragraph.
func findingText(t *display.Text, f *api.Finding) {
	t.Sentence("", bySeverity(t, human.Name(f.Severity), f)+": "+t.Bold(human.Escape(f.Summary)), 0)
	var out rows
	if f.Evidence != "" {
		out.add("evidence", human.Escape(f.Evidence))
	}
	if f.Remedy != "" {
		out.add("fix", human.Escape(f.Remedy))
	}
	if f.ManualURL != "" {
		out.add("manual", human.Escape(f.ManualURL))
	}
	t.Table("  ", out)
	t.Printf("\n")
}

// addProblems adds a column with each group's most severe finding, if any group has a problem. It comes last, so that
// the other columns keep their positions for scripts.
func (a *Groups) addProblems(t *display.Text, rows [][]string) {
	if !slices.ContainsFunc(a.Groups, func(g api.Group) bool { return g.Diagnosis.Problem() != nil }) {
		return
	}
	rows[0] = append(rows[0], t.Bold("PROBLEM"))
	for i := range a.Groups {
		cell := "-"
		if f := a.Groups[i].Diagnosis.Problem(); f != nil {
			cell = bySeverity(t, human.Name(f.Kind), f)
		}
		rows[i+1] = append(rows[i+1], cell)
	}
}

// attention prints the groups that have a critical finding or a warning.
func (a *Status) attention(t *display.Text) {
	if a.Attention == nil {
		return
	}
	t.Printf("\n%s\n", t.Yellow(human.Plural(a.Attention.Count, "group needs attention", "groups need attention")))
	shown := a.Attention.Groups[:min(len(a.Attention.Groups), human.MaxListed)]
	var rows [][]string
	for i := range shown {
		f := &shown[i].Finding
		rows = append(rows, []string{bySeverity(t, human.Name(f.Severity), f), human.Escape(f.Summary)})
	}
	t.Fit("  ", rows)
	if more := a.Attention.Count - len(shown); more > 0 {
		t.Printf("  and %d more\n", more)
	}
}
