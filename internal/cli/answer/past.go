package answer

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// Past is the period that `explain` describes instead of the present. With --at, it has no length.
type Past struct {
	Since api.Time      `json:"since,omitzero"`
	Until api.Time      `json:"until"`
	Lag   []api.LagSpan `json:"lag"`

	// answered is the ID of the incident whose diagnosis the answer has printed.
	answered string
}

// past prints the answer for the period: its worst incident, and the lag.
func (e *Explanation) past(t *display.Text) {
	p, group := e.Past, humanize.Name(e.Group)
	when := e.Selection
	if p.Since == p.Until {
		when = "at " + t.Second(int64(p.Until))
	}
	isAfterData := !t.End.IsZero() && t.End.UnixMilli() < int64(p.Since)
	logEnd := ""
	if isAfterData {
		logEnd = "The log ends at " + t.Second(t.End.UnixMilli()) + "."
	}
	i := e.WorstPastIncident()
	var story pastStory
	switch {
	case i != nil:
		story = p.storyOf(t, i)
		had := "had"
		if isAfterData || !i.Ongoing && i.KnownUntil() < p.Since {
			story.state, had = "unknown", "may still have had"
		}
		story.what = shortanswer.Join(fmt.Sprintf("%s %s %s %s.", group, had, story.title, when), story.remark)
	case len(p.Lag) > 0:
		story.state, story.what = "info", fmt.Sprintf("No incident of %s is recorded %s.", group, when)
	default:
		story.state = "unknown"
		story.what = fmt.Sprintf("Neither an incident nor the lag of %s is recorded %s, so its health then is not known.", group, when)
	}
	document.PrintHeadline(t, story.state, shortanswer.Join(logEnd, story.what))
	out := parts{t: t}
	out.add("Lag", describe.LagHistory(p.Lag, p.Since, p.Until, t.Second)...)
	out.add("Then", story.phase)
	if r := e.Workload; i != nil && r != nil && r.Cause != nil { // the incident was diagnosed without the pods
		out.print(document.Cause("In the application: "+r.Title()+".", r.Cause.Why, r.Cause.Next, r.Cause.Command)...)
		return
	}
	if i == nil || story.phase != "" {
		return
	}
	p.answered = i.ID
	a := describe.IncidentAnswer(i)
	out.add("Peak", humanize.Escape(a.What)+".")
	out.print(document.Cause(humanize.Escape(a.Where), humanize.Escape(a.Why), humanize.Escape(a.Next), humanize.Escape(a.Command))...)
	out.add("Note", e.peakNote())
}

// pastStory words an incident for a past period.
type pastStory struct {
	state, what string
	// title is a noun phrase for the incident, and remark a sentence that qualifies it or "".
	title, remark string
	// phase is the diagnosis at the time, or "" if the incident's peak has the same explanation.
	phase string
}

func (p *Past) storyOf(t *display.Text, i *api.Incident) pastStory {
	s := pastStory{state: humanize.Name(i.Severity), title: "a " + humanize.Name(i.Severity) + " incident"}
	if isInstant := p.Since == p.Until; !isInstant || len(i.Phases) == 0 {
		return s
	}
	phase, until := i.PhaseAt(p.Until)
	s.state = humanize.Name(phase.Severity)
	// A phase that only repeats the peak would add figures from a third time.
	if !resembles(i, phase, peakOf(i)) {
		s.phase = datedSummary(t, i, phase, until) + "."
	}
	switch {
	case p.Until < phase.At:
		s.title, s.remark = "an incident", "It was detected only at "+t.Second(int64(phase.At))+"."
	case phase.Severity != i.Severity:
		s.title, s.remark = "an incident", "Its peak severity was "+humanize.Name(i.Severity)+"."
	}
	return s
}

// peakNote qualifies the diagnosis of a past incident.
func (e *Explanation) peakNote() string {
	note := "Figures and ages are from the incident's peak."
	if e.Workload != nil && e.Workload.Cause != nil {
		note += " That diagnosis was made without the pods."
	}
	return note
}

// datedSummary returns the summary of a phase that ended at until. That is its latest summary, because the diagnosis that ended
// the phase found something else.
func datedSummary(t *display.Text, i *api.Incident, phase *api.IncidentPhase, until api.Time) string {
	dated := "Last diagnosis before " + t.Second(int64(until))
	if isLast := phase == &i.Phases[len(i.Phases)-1]; isLast {
		dated = "As of " + t.Second(int64(min(until, i.LastSeen)))
	}
	return dated + ": " + humanize.Escape(phase.Summary)
}

// relationOf returns a prefix for an incident that is only near the time of --at, so that it is not taken for the state at
// that time. p may be nil.
func (p *Past) relationOf(i *api.Incident) string {
	switch {
	case p == nil || i.Overlaps(p.Since, p.Until):
		return ""
	case i.Start > p.Until && !i.StartIsBound:
		return "(later)   "
	case i.Start <= p.Until && i.HasEnded():
		return "(earlier)   "
	}
	return "" // its start or end was not observed
}

// PastProblem returns when the worst incident of the past period began and ended. onset is 0 if there is none.
func (e *Explanation) PastProblem() (onset, end api.Time) {
	if i := e.WorstPastIncident(); i != nil {
		return i.Start, i.KnownUntil()
	}
	return 0, e.Past.Until
}

// WorstPastIncident returns nil if no incident overlaps the past period.
func (e *Explanation) WorstPastIncident() *api.Incident {
	open := slices.DeleteFunc(slices.Clone(e.Incidents), func(i api.Incident) bool { return !i.Overlaps(e.Past.Since, e.Past.Until) })
	if len(open) == 0 {
		return nil
	}
	return &open[max(0, slices.IndexFunc(open, func(i api.Incident) bool { return i.Severity == "critical" }))]
}

// EndAt removes what began after a time.
func (h *History) EndAt(until api.Time) {
	h.Events = slices.DeleteFunc(h.Events, func(e Event) bool { return e.At > until })
	h.OffsetEvents = slices.DeleteFunc(h.OffsetEvents, func(e api.OffsetEvent) bool { return e.At > until })
	h.Incidents = slices.DeleteFunc(h.Incidents, func(i api.Incident) bool { return i.Start > until })
	h.Gaps = slices.DeleteFunc(h.Gaps, func(g api.Gap) bool {
		return !slices.ContainsFunc(h.Events, func(e Event) bool {
			return e.Rebalance != nil && (g.Group == "" || g.Group == e.Rebalance.Group) && e.Rebalance.Epoch > g.ToEpoch
		})
	})
}
