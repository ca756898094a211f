package describe

import (
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// findingLines returns the labeled lines for a group's findings, followed by its health or the unchecked conditions.
func findingLines(t *display.Text, g *api.Group) (all []wording.LabeledLine) {
	d := g.Diagnosis
	if d == nil {
		return nil
	}
	add := func(label, line string) {
		if line != "" {
			all = append(all, wording.LabeledLine{Label: label, Line: line})
		}
	}
	for i := range d.Findings {
		f := &d.Findings[i]
		severity := diagnose.Severity(f.Severity)
		summary := t.Severity(summaryOf(g, f), severity == diagnose.Critical, severity == diagnose.Warning)
		if f.Since != nil && f.SinceIsBound {
			summary += " (since " + t.Format(int64(*f.Since)) + " or earlier)"
		} else if f.Since != nil {
			summary += " (since " + t.Format(int64(*f.Since)) + ")"
		}
		add(humanize.Name(f.Severity), summary)
		add("  evidence", humanize.Escape(f.Evidence))
		add("  exception", humanize.Escape(f.Exception))
		describeCause(f, add)
		if add("  next", humanize.Escape(f.Remedy)); f.Command != "" {
			add("  command", display.Prompt+humanize.Escape(f.Command))
		}
		add("  not sent", WhyNotSent(f))
		if severity != diagnose.Info {
			add("  manual", shortanswer.Help(f.Kind))
		}
	}
	switch state, _ := standingOf(g); {
	case len(d.UncheckedConditions) > 0:
		add("not checked", NotChecked(d))
	case state == isImplicated:
		add("also", strings.Join(reservations(d, datingOf(t.Clock)), " "))
	case state == isHealthy:
		noLag := g.Lag != nil && g.Lag.Messages != nil && *g.Lag.Messages == 0
		add("healthy", wording.Healthy(noLag && len(g.Members) > 0 && g.Type != "share"))
		add("not visible", notVisible(g))
	case state == isIdle && idleReason(d) != "":
		add("idle", "no problem was found; it has nothing to consume"+idleReason(d))
	case state == isIdle:
		add("idle", "no problem was found, but no recent progress shows that the consumers work")
	}
	add("usually", habits(g.Baseline))
	return all
}

// notVisible returns what the brokers cannot show about a healthy group, or "".
func notVisible(g *api.Group) string {
	if state, _ := standingOf(g); state != isHealthy || g.Lag == nil || g.Type == "share" {
		return ""
	}
	return wording.ProcessingIsInvisible
}

// summaryOf returns a finding's summary. For a missing topic, it adds the name of a similar topic, which only responses
// about a single group contain.
func summaryOf(g *api.Group, f *api.Finding) string {
	return humanize.Escape(f.Summary) + didYouMean(g, f)
}

func didYouMean(g *api.Group, f *api.Finding) string {
	if f.Kind == "topicMissing" && len(g.MissingTopics) > 0 && g.MissingTopics[0].Nearest != nil {
		return " (did you mean " + humanize.Name(*g.MissingTopics[0].Nearest) + "?)"
	}
	return ""
}

// WhyNotSent returns the reason why a finding has not been sent, or "" if it has been, or is not meant to be.
func WhyNotSent(f *api.Finding) string {
	if f.Notification == nil {
		return ""
	}
	return humanize.Escape(f.Notification.Summary)
}
