package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// maxEvents limits the entries of the timeline of a period without incidents.
const maxEvents = 100

type event struct {
	at   api.Time
	what string
	// group is the group that the event is about, or nil for a change of the cluster.
	group *string
}

// timeline lists the events that belong to the incidents or, if there are none, all events.
func (f *Facts) timeline() (s api.Section) {
	t, all := f.Timeline, f.allEvents()
	listed := all[max(0, len(all)-maxEvents):]
	if len(f.Incidents) > 0 {
		listed = nil
	}
	for n := range f.Incidents {
		for _, e := range storyOf(&f.Incidents[n], all) {
			if !slices.Contains(listed, e) {
				listed = append(listed, e)
			}
		}
	}
	omitted := len(all) - len(listed) + t.MoreChanges + t.MoreLanes + t.MoreOffsetEvents
	for n := range f.Incidents {
		listed = append(listed, f.milestones(n)...)
	}
	if len(listed) > 0 {
		s.Title = "Timeline"
	}
	sorting.StableFunc(listed, byTime)
	var w items
	for _, e := range listed {
		w.add(stamp(int64(e.at)), e.what)
	}
	if omitted > 0 { // one entry can stand for several changes or rebalances
		w.add("Not listed", "At least "+humanize.Count(omitted, "other event")+" around that time; see kraftside history")
	}
	s.Parts = w
	return s
}

func byTime(a, b event) int { return cmp.Compare(a.at, b.at) }

// milestones returns the start and the end of an incident, and when it was first diagnosed and became critical.
func (f *Facts) milestones(n int) []event {
	i, name := &f.Incidents[n], "The incident"
	if len(f.Incidents) > 1 {
		name = fmt.Sprint("Incident ", n+1)
	}
	all := []event{{at: i.Start, what: name + map[bool]string{false: " began", true: " had begun"}[i.StartIsBound]}}
	if i.Problem == "progress" && !i.StartIsBound { // committed offsets can date it before its cause
		all[0].what += " (estimated)"
	}
	if critical := slices.IndexFunc(i.Phases, func(p api.IncidentPhase) bool { return p.Severity == "critical" }); !i.Reconstructed {
		if len(i.Phases) > 0 && i.Phases[0].At >= i.Start+slack {
			all = append(all, event{at: i.Phases[0].At, what: name + " was detected"})
		}
		if critical > 0 {
			all = append(all, event{at: i.Phases[critical].At, what: name + " became critical"})
		}
	}
	if i.HasEnded() && *i.End > i.Start {
		all = append(all, event{at: *i.End, what: name + map[bool]string{false: " ended", true: " had ended"}[i.EndIsBound]})
	}
	return all
}

// allEvents returns the cluster's changes, the offset events and the rebalances, oldest first.
func (f *Facts) allEvents() (all []event) {
	t := f.Timeline
	for _, c := range t.Changes {
		if c.MoreChanges > 0 {
			c.Summary += "; and " + humanize.Count(c.MoreChanges, "more change")
		}
		all = append(all, event{c.Timestamp, "Cluster: " + c.Summary, nil})
	}
	for i, e := range t.OffsetEvents {
		all = append(all, event{e.At, e.Summary, &t.OffsetEvents[i].Group})
	}
	for _, e := range f.Episodes {
		what := "Rebalance: " + *cmp.Or(e.Why, new("the cause is not known"))
		if e.Confidence != nil && *e.Confidence == "likely" {
			what += " (likely)"
		}
		if e.StartedAt <= t.Until {
			all = append(all, event{e.StartedAt, what, &f.Group[0]})
		}
	}
	for i, l := range t.Lanes {
		add := func(at api.Time, what string) {
			all = append(all, event{at, humanize.Name(l.Group) + what, &t.Lanes[i].Group})
		}
		switch total := " had the first of " + humanize.Count(l.Total, "rebalance") + " in this period"; {
		case len(l.Counts) > 0:
			add(slices.MinFunc(l.Counts, func(a, b api.LaneCount) int { return cmp.Compare(a.From, b.From) }).From, total)
		case f.Group != nil || len(l.Rebalances) == 0:
		case l.Total == 1:
			add(l.Rebalances[0].From, " rebalanced")
		default:
			add(l.Rebalances[0].From, total)
		}
	}
	sorting.StableFunc(all, byTime)
	return all
}
