package answer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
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

// findingText prints the full text of a finding in the layout of an answer.
func findingText(t *display.Text, f *api.Finding) {
	p := parts{t: t}
	document.PrintHeadline(t, humanize.Name(f.Severity), humanize.Escape(f.Summary)+".")
	p.add("Where", rootcause.Place(f.Place).Sentence())
	p.add("Facts", humanize.Escape(f.Evidence))
	p.print(document.Step(humanize.Escape(f.Remedy), humanize.Escape(f.Command)))
	if f.ManualURL != "" {
		p.add("Manual", shortanswer.Help(f.Kind))
	}
}

// attention prints the groups that have a critical finding or a warning, and returns the groups that it has named.
func (a *Status) attention(t *display.Text) []api.GroupFinding {
	all, explained := a.ownProblems()
	if all == nil {
		return explained
	}
	paragraph(t)
	title := humanize.Plural(all.Count, "group needs attention", "groups need attention")
	if len(explained) > 0 {
		title = humanize.Plural(all.Count, "group has a problem of its own", "groups have problems of their own")
	}
	t.Printf("%s\n", t.Yellow(title))
	// Critical groups and groups whose lag is growing come first, and are all shown.
	shown := all.Groups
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
			isAlike := f.SharedCause() != "" && g.SharedCause() == f.SharedCause() && g.Severity == f.Severity
			return isAlike && g.Cohort == nil && shown[i].Cohort == nil
		}
		if slices.ContainsFunc(shown[:i], sharesCause) {
			continue
		}
		text := humanize.Escape(f.Summary)
		if len(shown[i].Labels) > 0 {
			text += " " + t.Dim("["+labelsText(shown[i].Labels)+"]")
		}
		severity := bySeverity(t, humanize.Name(f.Severity), f)
		if c := shown[i].Cohort; c != nil {
			rows = append(rows, []string{severity, humanize.Escape(c.Summary) + " For example:"}, []string{"", text})
		} else {
			rows = append(rows, []string{severity, text})
		}
		if why := describe.WhyNotSent(f); why != "" {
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
	if represented, _ := merge.Represented(shown); all.Count > represented {
		t.Printf("  %s\n", unlistedText(all, len(shown)))
	} else if represented > len(shown) {
		t.Printf("  to list them, run kraftside groups --severity critical,warning\n")
	}
	return slices.Concat(shown, explained)
}

// ownProblems returns the groups that need attention, or nil, apart from those whose problem is an effect of a cluster problem.
func (a *Status) ownProblems() (own *api.Attention, explained []api.GroupFinding) {
	if a.Attention == nil {
		return nil, nil
	}
	own = new(*a.Attention)
	own.Groups = nil
	for _, g := range a.Attention.Groups {
		if !slices.ContainsFunc(a.Findings, func(f api.Finding) bool { return g.ExplainedBy.Is(&f) }) {
			own.Groups = append(own.Groups, g)
			continue
		}
		explained = append(explained, g)
		if g.Severity == "critical" {
			own.Critical = max(0, own.Critical-1)
		} else {
			own.Warning = max(0, own.Warning-1)
		}
	}
	own.Count -= len(explained)
	if unlisted := a.Attention.Explained - len(explained); explained != nil && unlisted > 0 { // their severities are not known
		own.Count, own.Critical, own.Warning = max(own.Count-unlisted, len(own.Groups)), 0, 0
	}
	if own.Count <= 0 {
		return nil, explained
	}
	return own, explained
}

// ignored says what the rules ignore, and names the groups that are not critical only because of a rule.
func (a *Status) ignored(t *display.Text) {
	if len(a.IgnoreRules)+len(a.IgnoredGroups) > 0 {
		paragraph(t)
	}
	var permanent []string
	for _, r := range a.IgnoreRules {
		subjects := r.Kind + "s matching " + humanize.Escape(r.Match)
		if r.Until == 0 {
			permanent = append(permanent, subjects)
		} else {
			t.Sentence("", t.Yellow("ignoring "+subjects+" until "+t.Clock.Minute(int64(r.Until))), 2)
		}
	}
	if len(permanent) > 0 {
		t.Sentence("", t.Dim("always ignoring "+humanize.And(humanize.Limit(permanent, humanize.MaxListed))), 2)
	}
	if len(a.IgnoredGroups) > 0 {
		t.Sentence("", t.Dim("ignored by group rules, but otherwise critical: "+strings.Join(humanize.Names(a.IgnoredGroups), ", ")), 2)
	}
}

// unlistedText counts the groups that need attention after the first listed ones, and says how to list them.
func unlistedText(a *api.Attention, listed int) string {
	critical, warning := merge.Unlisted(a, listed)
	represented, _ := merge.Represented(a.Groups[:listed])
	more := a.Count - represented
	var counts, severities []string
	if critical > 0 {
		counts = append(counts, fmt.Sprintf("%d critical", critical))
	}
	if warning > 0 {
		counts = append(counts, humanize.Count(warning, "warning"))
	}
	unknown := more - critical - warning // if unlisted groups are effects of a cluster problem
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
