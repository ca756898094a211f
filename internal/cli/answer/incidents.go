package answer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// maxIncidents is how many incidents explain prints without -o wide.
const maxIncidents = 3

// incidents prints the group's incidents, newest first.
func (e *Explanation) incidents(t *display.Text) {
	shown := slices.Clone(e.Incidents)
	if !t.Wide && len(shown) > maxIncidents {
		// A flapping warning must not hide last night's outage.
		slices.SortStableFunc(shown, func(a, b api.Incident) int { return cmp.Compare(importance(&b), importance(&a)) })
		shown = shown[:maxIncidents]
		slices.SortFunc(shown, func(a, b api.Incident) int { return merge.CompareIncidents(&a, &b) })
	}
	for at := range shown {
		i := &shown[at]
		t.Printf("\n%s   %s\n", t.Bold(incidentTitle(t, i)), e.Past.relationOf(i)+incidentPeriod(t, i))
		t.Fit("  ", e.incidentFacts(t, i))
	}
	if more := len(e.Incidents) - len(shown); more > 0 {
		t.Printf("\n%s\n", t.Dim(humanize.Count(more, "more incident")+" (use -o wide to show all)"))
	}
}

func importance(i *api.Incident) int {
	switch {
	case i.Ongoing:
		return 2
	case i.Severity == "critical":
		return 1
	}
	return 0
}

// incidentTitle returns "critical incident" or "warning incident".
func incidentTitle(t *display.Text, i *api.Incident) string {
	return bySeverity(t, humanize.Name(i.Severity)+" incident", &i.Finding)
}

// incidentPeriod returns an incident's start and its duration.
func incidentPeriod(t *display.Text, i *api.Incident) string {
	text := "began " + boundTime(t, i.Start, i.StartIsBound)
	switch elapsed, lasted := t.Elapsed(int64(i.Start)), describe.Lasted(i); {
	case i.Ongoing && (elapsed == "" || lasted == ""):
		return text + "   ongoing"
	case i.Ongoing && i.StartIsBound:
		return text + "   ongoing for at least " + elapsed
	case i.Ongoing:
		return text + "   ongoing for " + elapsed
	case lasted != "":
		return text + "   lasted " + lasted
	}
	return text
}

func boundTime(t *display.Text, at api.Time, isBound bool) string {
	if isBound {
		return t.Format(int64(at)) + " or earlier"
	}
	return t.Format(int64(at))
}

func withAge(t *display.Text, text string, at api.Time) string {
	if ago := t.Ago(int64(at)); ago != "" {
		return text + " (" + ago + ")"
	}
	return text
}

func (e *Explanation) incidentFacts(t *display.Text, i *api.Incident) (out rows) {
	f, peak := &i.Finding, peakOf(i)
	isAnswered := e.Past != nil && e.Past.answered != "" && e.Past.answered == i.ID && !t.Wide
	if isAnswered || e.isCurrent(i, peak) {
		out.add("what", humanize.Name(f.Kind)+" (see above)")
	} else {
		out.add("what", humanize.Escape(f.Summary))
		for _, row := range [][]string{{"  evidence", f.Evidence}, {"  where", rootcause.Place(f.Place).Sentence()}, {"  next", f.Remedy}, {"  manual", shortanswer.Help(f.Kind)}} {
			if (t.Wide || e.Past != nil) && row[1] != "" {
				out.add(row[0], humanize.Escape(row[1]))
			}
		}
	}
	if e.Past != nil && !isAnswered {
		out.add("  note", e.peakNote())
	}
	if len(i.Phases) > 1 {
		var lines []string
		for _, p := range i.Phases {
			line := fmt.Sprintf("%s  %s %s", t.Format(int64(p.At)), humanize.Name(p.Severity), humanize.Name(p.Kind))
			if !resembles(i, &p, peak) && !e.isCurrent(i, &p) {
				line += ": " + humanize.Escape(p.Summary)
			}
			lines = append(lines, line)
		}
		out.add("phases", lines...)
	}
	if text := describe.IncidentImpact(&i.Impact); text != "" {
		out.add("impact", text)
	}
	switch {
	case i.HasEnded():
		out.add("ended", withAge(t, boundTime(t, *i.End, i.EndIsBound), *i.End)+describe.OutcomeText(i))
	case !i.Ongoing:
		out.add("last seen", withAge(t, t.Format(int64(i.LastSeen)), i.LastSeen)+"; "+endUnknown)
	}
	if i.Reconstructed {
		out.add("source", t.Dim("reconstructed from the logs, without consumer lag"))
	}
	return out
}

const endUnknown = "its end was not observed"

// peakOf returns the incident's peak as a phase without a time.
func peakOf(i *api.Incident) *api.IncidentPhase {
	f := &i.Finding
	return &api.IncidentPhase{Kind: f.Kind, Severity: f.Severity, Summary: f.Summary, Cause: i.Cause, AfterRepair: i.AfterRepair}
}

// resembles reports whether two phases of incident i have the same explanation, so that only their figures differ.
func resembles(i *api.Incident, a, b *api.IncidentPhase) bool {
	// Release 0.4.0 recorded a cause only for the peak.
	hasCauses := slices.ContainsFunc(i.Phases, func(p api.IncidentPhase) bool { return p.Cause != "" })
	return a.Kind == b.Kind && a.AfterRepair == b.AfterRepair && (a.Cause == b.Cause || !hasCauses)
}

// isCurrent reports whether the finding of phase p is among the current findings, which explain has already printed.
func (e *Explanation) isCurrent(i *api.Incident, p *api.IncidentPhase) bool {
	continues := i.Ongoing
	for _, latest := range slices.Backward(i.Phases) {
		if latest.Kind == p.Kind {
			continues = continues && resembles(i, p, &latest)
			break
		}
	}
	return e.Diagnosis != nil && slices.ContainsFunc(e.Diagnosis.Findings, func(f api.Finding) bool {
		return f.Kind == p.Kind && (continues && f.Severity == p.Severity || f.Summary == p.Summary)
	})
}

// incidentEvents returns the timeline entries for the start and the end of each incident.
func (h *History) incidentEvents() (events []Event) {
	for at := range h.Incidents {
		i := &h.Incidents[at]
		if h.repeatsOffsetEvent(i) {
			continue
		}
		if !h.printed[incidentStartKey(i)] || i.Ongoing {
			events = append(events, Event{At: i.Start, incident: i})
		}
		switch {
		case i.HasEnded() && *i.End > i.Start:
			events = append(events, Event{At: *i.End, incident: i, isEnd: true})
		case !i.HasEnded() && !i.Ongoing:
			events = append(events, Event{At: i.LastSeen, incident: i, isEnd: true})
		}
	}
	return events
}

// offsetEventFindings are the kinds of findings that restate an offset event.
var offsetEventFindings = []string{"offsetsOscillate", "offsetsRemoved", "offsetsRewound", "offsetsSkipped"}

// repeatsOffsetEvent reports whether i was reconstructed from an offset event that the timeline shows anyway.
func (h *History) repeatsOffsetEvent(i *api.Incident) bool {
	return i.Reconstructed && slices.Contains(offsetEventFindings, i.Finding.Kind) &&
		slices.ContainsFunc(h.OffsetEvents, func(e api.OffsetEvent) bool {
			return e.Group == i.Group && e.At <= *cmp.Or(i.End, &i.LastSeen) && i.Start <= e.Until
		})
}

// incidentLines prints the timeline entry for the start or the end of an incident.
func incidentLines(t *display.Text, e *Event) {
	i := e.incident
	what, detail := "", describe.IncidentImpact(&i.Impact)
	switch {
	case i.HasEnded() && *i.End <= i.Start:
		what, detail = tense(i.StartIsBound, "occurred", "had occurred"), humanize.Escape(i.Finding.Summary)
	case !e.isEnd:
		what, detail = tense(i.StartIsBound, "began", "had begun"), humanize.Escape(i.Finding.Summary)
		if i.Ongoing {
			what += ", and is ongoing"
		}
	case !i.HasEnded():
		what = "was last seen; " + endUnknown
	default:
		what = tense(i.EndIsBound, "ended", "had ended") + describe.Ending(i)
	}
	line(t, e.At, "incident", fmt.Sprintf("%s  %s %s", t.Bold(humanize.Name(i.Group)), incidentTitle(t, i), what))
	if detail != "" {
		beneath(t, e.At, detail)
	}
}

// tense returns the verb for an entry that happened at its time, or at some point before it if that time is a bound.
func tense(isBound bool, at, before string) string {
	if isBound {
		return before
	}
	return at
}

// incidentStartKey identifies the timeline entry for an incident's start. An escalation changes it.
func incidentStartKey(i *api.Incident) string { return "incident " + i.ID + " " + i.Severity }
