package answer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/answer/shortanswer"
	"github.com/kraftside/kraftside/internal/answer/wording"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/internal/rules/rootcause"
	"github.com/kraftside/kraftside/web/api"
)

// findingRows returns the table rows for a group's diagnosis.
func findingRows(lines []wording.LabeledLine) (out rows) {
	for _, l := range lines {
		out.add(l.Label, l.Line)
	}
	return out
}

// bySeverity colors text according to the severity of finding f.
func bySeverity(t *display.Text, text string, f *api.Finding) string {
	return t.Severity(text, f.Severity == "critical", f.Severity == "warning")
}

// kindText returns the name of a kind of finding, for a list. The identifier stuck is API, but people read "stalled".
func kindText(kind string) string {
	if kind == "stuck" {
		return "stalled"
	}
	return humanize.Name(kind)
}

// findingText prints a finding as a paragraph.
func findingText(t *display.Text, f *api.Finding) {
	t.Sentence("", bySeverity(t, humanize.Name(f.Severity), f)+": "+t.Bold(humanize.Escape(f.Summary)), 0)
	var out rows
	if f.Evidence != "" {
		out.add("evidence", humanize.Escape(f.Evidence))
	}
	if where := rootcause.Place(f.Place).Sentence(); where != "" {
		out.add("where", where)
	}
	if f.Remedy != "" {
		out.add("next", humanize.Escape(f.Remedy))
	}
	if f.ManualURL != "" {
		out.add("manual", shortanswer.Help(f.Kind))
	}
	t.Table("  ", out)
	t.Printf("\n")
}

// attention prints the groups that have a critical finding or a warning, and returns the groups that it has named.
func (a *Status) attention(t *display.Text) []api.GroupFinding {
	if a.Attention == nil {
		return nil
	}
	t.Printf("%s\n", t.Yellow(humanize.Plural(a.Attention.Count, "group needs attention", "groups need attention")))
	// Critical groups and groups whose lag is growing come first, and are all shown.
	shown := a.Attention.Groups
	for !t.Wide && len(shown) > humanize.MaxListed {
		if last := &shown[len(shown)-1]; last.Severity == "critical" || last.LagIsGrowing {
			break
		}
		shown = shown[:len(shown)-1]
	}
	var rows [][]string
	for i := range shown {
		f := &shown[i].Finding
		sharesCause := func(g api.GroupFinding) bool {
			return f.SharedCause() != "" && g.SharedCause() == f.SharedCause() && g.Severity == f.Severity
		}
		if slices.ContainsFunc(shown[:i], sharesCause) {
			continue
		}
		text := humanize.Escape(f.Summary)
		if len(shown[i].Labels) > 0 {
			text += " " + t.Dim("["+labelsText(shown[i].Labels)+"]")
		}
		rows = append(rows, []string{bySeverity(t, humanize.Name(f.Severity), f), text})
		if why := f.WhyNotSent(); why != "" {
			rows = append(rows, []string{"", "not sent: " + why})
		}
		var others []string
		for _, g := range shown[i+1:] {
			if sharesCause(g) {
				others = append(others, humanize.Name(g.Group))
			}
		}
		if others != nil {
			rows = append(rows, []string{"", "the same cause affects " + humanize.And(others)})
		}
	}
	t.Fit("  ", rows)
	if a.Attention.Count > len(shown) {
		t.Printf("  %s\n", unlistedText(a.Attention, len(shown)))
	}
	return shown
}

// ignored names the groups that are not critical only because of a group rule.
func (a *Status) ignored(t *display.Text) {
	if len(a.IgnoredGroups) > 0 {
		paragraph(t)
		t.Sentence("", t.Dim("ignored by group rules, but otherwise critical: "+strings.Join(humanize.Names(a.IgnoredGroups), ", ")), 2)
	}
}

// unlistedText counts the groups that need attention after the first listed ones, and says how to list them.
func unlistedText(a *api.Attention, listed int) string {
	critical, warning := a.Unlisted(listed)
	more := a.Count - listed
	var counts, severities []string
	if critical > 0 {
		counts = append(counts, fmt.Sprintf("%d critical", critical))
	}
	if warning > 0 {
		counts = append(counts, humanize.Count(warning, "warning"))
	}
	unknown := more - critical - warning // from sidecars of an earlier release
	if unknown > 0 {
		counts = append(counts, fmt.Sprintf("%d of unknown severity", unknown))
	}
	if critical > 0 || unknown > 0 {
		severities = append(severities, "critical")
	}
	if warning > 0 || unknown > 0 {
		severities = append(severities, "warning")
	}
	return fmt.Sprintf("and %d more (%s); to list them, run kraftside groups --severity %s", more,
		strings.Join(counts, ", "), strings.Join(severities, ","))
}
