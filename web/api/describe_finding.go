package api

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/answer/shortanswer"
	"github.com/kraftside/kraftside/internal/answer/wording"
	"github.com/kraftside/kraftside/internal/output/display"
)

// findingLines returns the labeled lines for a group's findings, followed by its health or the unchecked conditions.
func findingLines(t *display.Text, g *Group) (all []wording.LabeledLine) {
	d := g.Diagnosis
	if d == nil {
		return []wording.LabeledLine{{Label: "not checked", Line: "the sidecar is too old to diagnose groups"}}
	}
	add := func(label, line string) {
		if line != "" {
			all = append(all, wording.LabeledLine{Label: label, Line: line})
		}
	}
	for i := range d.Findings {
		f := &d.Findings[i]
		severity := findings.Severity(f.Severity)
		summary := t.Severity(summaryOf(g, f), severity == findings.Critical, severity == findings.Warning)
		if f.Since != nil && f.SinceIsBound {
			summary += " (since " + t.Format(int64(*f.Since)) + " or earlier)"
		} else if f.Since != nil {
			summary += " (since " + t.Format(int64(*f.Since)) + ")"
		}
		add(humanize.Name(f.Severity), summary)
		add("  evidence", humanize.Escape(f.Evidence))
		add("  exception", humanize.Escape(f.Exception))
		f.describeCause(add)
		if add("  next", humanize.Escape(strings.TrimSuffix(f.Remedy, " "+f.Command))); f.Command != "" {
			add("  command", display.Prompt+humanize.Escape(f.Command))
		}
		if t.Wide {
			f.Differential.describeVerdicts(add)
		}
		add("  not sent", f.WhyNotSent())
		if severity != findings.Info {
			add("  manual", shortanswer.Help(f.Kind))
		}
	}
	switch {
	case len(d.Unchecked) > 0:
		add("not checked", humanize.Escape(strings.Join(d.Unchecked, "; ")))
	case g.isHealthy():
		noLag := g.Lag != nil && g.Lag.Messages != nil && *g.Lag.Messages == 0
		add("healthy", wording.Healthy(noLag && len(g.Members) > 0 && g.Type != "share"))
		if g.Lag != nil && g.Type != "share" {
			add("not visible", wording.ProcessingIsInvisible)
		}
	case d.Idle && g.hasNoProblem():
		add("idle", "no problem was found, but no recent progress shows that the consumers work")
	}
	add("usually", g.Baseline.describe())
	return all
}

func (g *Group) isHealthy() bool { return g.hasNoProblem() && !g.Diagnosis.Idle }

func (g *Group) hasNoProblem() bool {
	d := g.Diagnosis
	return d != nil && len(d.Unchecked) == 0 && d.Problem() == nil && !slices.ContainsFunc(d.Findings, castsDoubt) && !g.hidesProblem()
}

// Health returns the group's one health label: critical, warning, healthy, or unknown if some checks could not run. It is info if
// the group has no problem, but is idle, or something about it needs a remark. An ignored group is healthy or ignored.
func (g *Group) Health() string {
	switch d := g.Diagnosis; {
	case d.Problem() != nil:
		return d.Problem().Severity
	case g.Ignored && !g.isHealthy():
		return "ignored"
	case d == nil || len(d.Unchecked) > 0:
		return "unknown"
	case g.isHealthy():
		return "healthy"
	}
	return "info"
}

// castsDoubt reports whether an informational finding concerns the current progress of some partitions, in which case the
// group is not called healthy.
func castsDoubt(f Finding) bool { return f.Partitions != nil && !f.Background }

// hidesProblem reports whether a finding of g may be informational only because the group is ignored.
func (g *Group) hidesProblem() bool {
	return g.Ignored && slices.ContainsFunc(g.Diagnosis.Findings, func(f Finding) bool { return !f.Background })
}

// summaryOf returns a finding's summary. For a missing topic, it adds the name of a similar topic, which only responses
// about a single group contain.
func summaryOf(g *Group, f *Finding) string {
	return humanize.Escape(f.Summary) + didYouMean(g, f)
}

func didYouMean(g *Group, f *Finding) string {
	if f.Kind == "topicMissing" && len(g.MissingTopics) > 0 && g.MissingTopics[0].Nearest != nil {
		return " (did you mean " + humanize.Name(*g.MissingTopics[0].Nearest) + "?)"
	}
	return ""
}
