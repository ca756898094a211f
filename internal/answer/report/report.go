// Package report describes an incident or a period, for a postmortem.
package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/answer/evidencedoc"
	"github.com/kraftside/kraftside/internal/facts/evidence"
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
	// Subject is what the report is about if that is a broker, a topic or the cluster, and otherwise a group's ID.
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
var stamp = shortanswer.Stamp

func bounded(at api.Time, isBound bool) string {
	if isBound {
		return stamp(int64(at)) + " or earlier"
	}
	return stamp(int64(at))
}

// items collects the parts of a section.
type items []api.Part

// add appends a part, unless its content is empty.
func (all *items) add(label, content string) {
	*all = append(*all, document.Filled(document.Text(label, content))...)
}

// Document returns the report. Each incident is a section with a state.
func (f *Facts) Document() *api.Document {
	about := "all groups, topics and brokers"
	if f.Group != nil {
		about = humanize.Name(f.Group[0])
	} else if !f.Subject.IsGroup() {
		about = f.Subject.String()
	}
	var head items
	head.add("Cluster", f.Cluster)
	if !f.IsIncident {
		head.add("Period", stamp(int64(f.Timeline.Since))+" to "+stamp(int64(f.Timeline.Until)))
		f.overview(&head)
	}
	sections := []api.Section{{Title: "Incident report: " + about, Parts: head}}
	for n := range f.Incidents {
		i := &f.Incidents[n]
		s := incidentSection(i)
		if !f.IsIncident {
			s.Title = fmt.Sprint("Incident ", n+1)
		}
		sections = append(sections, s, api.Section{Parts: document.Filled(document.Text("Incident ID", i.ID))}, f.evidence(n))
	}
	sections = append(sections, f.timeline(), api.Section{Parts: document.Filled(document.Text("Limits", f.limits()...))})
	return &api.Document{Sections: slices.DeleteFunc(sections, func(s api.Section) bool { return s.Title+s.State == "" && len(s.Parts) == 0 })}
}

// evidence returns the rows of an incident that its section does not have. A report on a period has only the best ones.
func (f *Facts) evidence(n int) (s api.Section) {
	const inPeriod = 3
	rows := slices.DeleteFunc(slices.Clone(f.Incidents[n].Evidence), func(r api.EvidenceRow) bool { return r.Kind == evidence.Cause })
	if !f.IsIncident {
		rows = rows[:min(len(rows), inPeriod)]
	} else if len(rows) > 0 {
		s.Title = "Evidence"
	}
	s.Parts = evidencedoc.Parts(rows, stamp)
	return s
}

func (f *Facts) limits() (sentences []string) {
	t, since := f.Timeline, f.Timeline.Since
	if f.IsIncident {
		since = f.Incidents[0].Start - lead
	}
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
	return sentences
}

const maxOutages = 10

// overview says what a period has besides the incidents that the report describes.
func (f *Facts) overview(w *items) {
	if more := f.Total - len(f.Incidents); more > 0 {
		w.add("Not described", humanize.Count(more, "other incident")+" in this period.")
	} else if len(f.Incidents) == 0 {
		w.add("Incidents", "None is recorded. Stalls and lag are recorded only while kraftside is running.")
	}
	if f.Group != nil && len(f.Incidents) == 0 {
		w.add("Consumer lag", strings.Join(describe.LagHistory(f.Lag, f.Timeline.Since, f.Timeline.Until, stamp), "; "))
	}
	for _, o := range f.Timeline.Outages[:min(len(f.Timeline.Outages), maxOutages)] {
		isDescribed := func(i api.Incident) bool {
			isAboutIt := subject.OfIncident(&i) == subject.OfBroker(o.Broker) || i.Finding.Kind == "brokersDown" ||
				i.Finding.Kind == "brokersUnstable"
			return isAboutIt && i.Overlaps(o.From, *cmp.Or(o.Until, &f.Timeline.Until))
		}
		if slices.ContainsFunc(f.Incidents, isDescribed) {
			continue
		}
		outage := "has been down since " + stamp(int64(o.From))
		if o.Until != nil {
			outage = "was down from " + stamp(int64(o.From)) + " to " + stamp(int64(*o.Until))
		}
		w.add("Broker outage", fmt.Sprintf("Broker %d %s.", o.Broker, outage))
	}
	if more := len(f.Timeline.Outages) - maxOutages; more > 0 {
		w.add("Not described", humanize.Count(more, "later broker outage")+".")
	}
}
