// Package report writes an incident or a period as Markdown, for a postmortem.
package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// Facts holds what a report says.
type Facts struct {
	Cluster string
	// Group starts with the group's ID, or is nil for a report on all groups.
	Group []string
	// Subject is what the report is about if that is a broker or the cluster, and otherwise a group's ID.
	Subject subject.ID
	// Total is the number of incidents in the period, including those that the report does not describe.
	Total int
	// IsIncident is set if the report is about its only incident, rather than a period.
	IsIncident bool
	Incidents  []api.Incident
	Timeline   *api.Timeline
	Coverage   *api.Coverage
	// Lag is set only for one group without incidents.
	Lag []api.LagSpan
	// Episodes and Rebalances are set only for one group, and may reach beyond the period.
	Episodes   []api.Episode
	Rebalances []api.Rebalance
}

// stamp names the zone each time, because a time that is copied to --at would otherwise be read as local.
func stamp(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateTime + " MST") }

func bounded(at api.Time, isBound bool) string {
	if isBound {
		return stamp(int64(at)) + " or earlier"
	}
	return stamp(int64(at))
}

type writer struct {
	strings.Builder
	diagnosis api.TextRange // of the last incident
}

func (w *writer) heading(level int, title string) {
	if w.Len() > 0 {
		w.WriteString("\n")
	}
	fmt.Fprintf(w, "%s %s\n\n", strings.Repeat("#", level), humanize.Markdown(title))
}

// item writes a list item, unless its content is empty.
func (w *writer) item(label, content string) {
	if content != "" {
		fmt.Fprintf(w, "- **%s:** %s\n", humanize.Markdown(label), humanize.Markdown(content))
	}
}

// Markdown returns the report and, if it describes one incident, where it has that incident's place, cause and next step.
func (f *Facts) Markdown() (markdown string, diagnosis *api.TextRange) {
	w, about := new(writer), "all groups, topics and brokers"
	if f.Group != nil {
		about = humanize.Name(f.Group[0])
	} else if !f.Subject.IsGroup() {
		about = f.Subject.String()
	}
	w.heading(1, "Incident report: "+about)
	w.item("Cluster", f.Cluster)
	if !f.IsIncident {
		w.item("Period", stamp(int64(f.Timeline.Since))+" to "+stamp(int64(f.Timeline.Until)))
		f.overview(w)
	}
	for n := range f.Incidents {
		if !f.IsIncident {
			w.heading(2, fmt.Sprint("Incident ", n+1))
		}
		describeIncident(w, &f.Incidents[n])
	}
	f.timeline(w)
	f.limits(w)
	if len(f.Incidents) == 1 {
		diagnosis = &w.diagnosis
	}
	return w.String(), diagnosis
}

func (f *Facts) limits(w *writer) {
	t, since := f.Timeline, f.Timeline.Since
	if f.IsIncident {
		since = f.Incidents[0].Start - lead
	}
	var sentences []string
	if len(t.Missing)+len(t.Loading)+len(t.NotCurrent) > 0 {
		sentences = append(sentences, "Some data was missing or not current when this report was written.")
	}
	if known := f.Coverage.ChangesSince; known != nil && *known > since {
		sentences = append(sentences, "Cluster changes before "+stamp(int64(*known))+" may be missing.")
	}
	if known := f.Coverage.RebalancesSince; known != nil && *known > since {
		sentences = append(sentences, "Rebalances before "+stamp(int64(*known))+" may be missing.")
	}
	if known := f.Coverage.WatchedSince; known != nil && *known > since {
		sentences = append(sentences, "kraftside's own records begin at "+stamp(int64(*known))+".")
	}
	w.item("Limits", strings.Join(sentences, " "))
}

const maxOutages = 10

// overview says what a period has besides the incidents that the report describes.
func (f *Facts) overview(w *writer) {
	if more := f.Total - len(f.Incidents); more > 0 {
		w.item("Not described", humanize.Count(more, "other incident")+" in this period.")
	} else if len(f.Incidents) == 0 {
		w.item("Incidents", "None is recorded. Stalls and lag are recorded only while kraftside is running.")
	}
	if f.Group != nil && len(f.Incidents) == 0 {
		w.item("Consumer lag", strings.Join(describe.LagHistory(f.Lag, f.Timeline.Since, f.Timeline.Until, stamp), "; "))
	}
	for _, o := range f.Timeline.Outages[:min(len(f.Timeline.Outages), maxOutages)] {
		isDescribed := func(i api.Incident) bool {
			isAboutIt := subject.OfIncident(&i) == subject.OfBroker(o.Broker) || i.Finding.Kind == "brokersDown"
			return isAboutIt && i.Overlaps(o.From, *cmp.Or(o.Until, &f.Timeline.Until))
		}
		if slices.ContainsFunc(f.Incidents, isDescribed) {
			continue
		}
		outage := "has been down since " + stamp(int64(o.From))
		if o.Until != nil {
			outage = "was down from " + stamp(int64(o.From)) + " to " + stamp(int64(*o.Until))
		}
		w.item("Broker outage", fmt.Sprintf("Broker %d %s.", o.Broker, outage))
	}
	if more := len(f.Timeline.Outages) - maxOutages; more > 0 {
		w.item("Not described", humanize.Count(more, "later broker outage")+".")
	}
}

func describeIncident(w *writer, i *api.Incident) {
	answer, course := describe.IncidentAnswer(i), "was last seen at "+stamp(int64(i.LastSeen))+"; its end was not observed"
	if i.Ongoing {
		course = "is ongoing"
	} else if i.HasEnded() {
		course = "ended at " + bounded(*i.End, i.EndIsBound) + describe.OutcomeText(i)
	}
	w.item("What happened", fmt.Sprintf("%s. This %s incident began at %s, and %s.", describe.Story(i), i.Severity, bounded(i.Start, i.StartIsBound), course))
	switch {
	case i.Ongoing: // the story is the finding
	case answer.Impact != "": // What would repeat the duration
		w.item("Partitions", answer.Scope)
	default:
		w.item("Finding at the time", answer.What+".")
	}
	w.item("Impact", shortanswer.Join(answer.Effects, describeImpact(i)))
	w.diagnosis.From = w.Len()
	w.item("Where", answer.Where)
	w.item("Why", answer.Why)
	isRecovering := i.Ongoing && isRepaired(i)
	if !i.Ongoing || isRecovering {
		w.item("Step suggested at the time", answer.Next)
	} else if w.item("Next step", answer.Next); answer.Command != "" {
		fmt.Fprintf(w, "\n      %s\n\n", humanize.Escape(answer.Command)) // a code block in the list item
	}
	if isRecovering {
		w.item("Since then", "The cause has been removed, but the group has not recovered. See kraftside explain.")
	}
	w.diagnosis.To = w.Len()
	w.item("Incident ID", i.ID)
}

// isRepaired reports whether the cause of an incident's peak has since been removed.
func isRepaired(i *api.Incident) bool {
	if i.AfterRepair || len(i.Phases) == 0 {
		return false
	}
	last := &i.Phases[len(i.Phases)-1]
	return last.AfterRepair && last.Cause == i.Cause
}

// describeImpact uses only the incident's own figures. The lag around it can be from before or after the outage.
func describeImpact(i *api.Incident) string {
	impact := i.Impact
	if describe.IncidentAnswer(i).Scope != "" { // the report names them
		impact.Partitions = 0
	}
	switch figures := describe.IncidentImpact(&impact); {
	case i.Subject != nil && impact.Groups > 0:
		return "It affected at least " + humanize.Count(impact.Groups, "group") + "."
	case i.Subject != nil && !i.Reconstructed: // the finding counts the partitions
		return ""
	case i.Reconstructed && figures != "":
		return "There were " + figures + ". Consumer lag was not measured, because kraftside was not running at the time."
	case i.Reconstructed:
		return "Not measured, because kraftside was not running at the time. The incident was reconstructed from Kafka's logs."
	case figures == "":
		return "None was measured."
	default:
		return "At the peak, there were " + figures + "."
	}
}
