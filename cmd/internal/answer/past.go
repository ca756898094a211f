package answer

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/web/api"
)

// Past is the period that `explain` describes instead of the present. With --at, it has no length.
type Past struct {
	Since api.Time      `json:"since,omitzero"`
	Until api.Time      `json:"until"`
	Lag   []api.LagSpan `json:"lag"`
}

// past prints the worst incident of the period, and the lag.
func (e *Explanation) past(t *display.Text) {
	p, group := e.Past, humanize.Name(e.Group)
	when := e.Selection
	if p.Since == p.Until {
		when = "at " + t.Second(int64(p.Until))
	}
	isAfterData := !t.End.IsZero() && t.End.UnixMilli() < int64(p.Since)
	if isAfterData {
		t.Printf("The log ends at %s.\n", t.Second(t.End.UnixMilli()))
	}
	switch i := e.WorstPastIncident(); {
	case i != nil:
		had := "had"
		if isAfterData || !i.Ongoing && i.KnownUntil() < p.Since {
			had = "may still have had"
		}
		title, story := "a "+incidentTitle(t, i), "At its peak: "+humanize.Escape(i.Finding.Summary)
		if isInstant := p.Since == p.Until; isInstant && len(i.Phases) > 0 {
			phase, until := i.PhaseAt(p.Until)
			// A phase that only repeats the peak would add figures from a third time.
			if !resembles(i, phase, peakOf(i)) {
				story = datedSummary(t, i, phase, until)
			}
			switch {
			case p.Until < phase.At:
				title, story = "an incident", fmt.Sprintf("It was detected only at %s. %s", t.Second(int64(phase.At)), story)
			case phase.Severity != i.Severity:
				title, story = "an incident", fmt.Sprintf("Its severity then was %s. %s", humanize.Name(phase.Severity), story)
			}
		}
		t.Printf("%s %s %s %s. %s.\n", group, had, title, when, story)
	case len(p.Lag) > 0:
		t.Printf("No incident of %s is recorded %s.\n", group, when)
	default:
		t.Printf("Neither an incident nor the lag of %s is recorded %s, so its health then is not known.\n", group, when)
	}
	var out rows
	out.add("lag", api.DescribeLag(p.Lag, p.Since, p.Until, t.Second)...)
	t.Printf("\n%s   %s\n", t.Bold(group), when)
	t.Fit("  ", out)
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
