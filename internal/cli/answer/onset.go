package answer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Onset holds what happened around the start of a group's leading problem.
type Onset struct {
	// At is the start of the problem. It is absent if that is unknown.
	At api.Time `json:"at,omitzero"`
	// ChangesSince is the time from which the metadata changes were searched.
	ChangesSince api.Time `json:"changesSince"`
	// Events lists the metadata changes, offset events and rebalances that may concern the group, oldest first. Of each type, it has
	// only the few that are nearest to At.
	Events []OnsetEvent `json:"events"`
	// MoreEvents counts the others.
	MoreEvents int `json:"moreEvents,omitempty"`
	// Before and After hold the group's average traffic on each side of At. Each is absent if it was not measured.
	Before *api.RateSpan `json:"before,omitempty"`
	After  *api.RateSpan `json:"after,omitempty"`
	// Recent holds the traffic of the last minutes in a few steps, oldest first. It is present only if At is not.
	Recent []api.RateSpan `json:"recent,omitempty"`

	hasMetadataChange bool
}

// OnsetEvent is an entry of Onset.Events.
type OnsetEvent struct {
	At api.Time `json:"at"`
	// Summary is escaped, and its wording may change.
	Summary string `json:"summary"`
}

// These limit the events of each type, so that a rolling restart or a rebalance storm cannot hide a changed setting.
const maxOnsetChanges, maxOnsetBrokerEvents, maxOnsetOffsetEvents, maxOnsetRebalances = 4, 3, 3, 3

// restartReachMs is how long before the onset a broker's restart is still listed. Unlike a setting, it does not take effect later.
const restartReachMs = 5 * 60_000

// AddChanges adds the metadata changes that are in scope.
func (o *Onset) AddChanges(all []api.Change, scope *ChangeScope) {
	var changes, brokerEvents []OnsetEvent
	for _, batch := range slices.Backward(all) {
		if !batch.Snapshot && batch.Polled == nil && slices.ContainsFunc(batch.Changes, isOfSetup) {
			continue
		}
		for i := range batch.Changes {
			c := &batch.Changes[i]
			if !scope.includes(c) {
				continue
			}
			o.hasMetadataChange = true
			event := OnsetEvent{batch.Timestamp, humanize.Escape(c.Summary)}
			if batch.Polled != nil || batch.Snapshot {
				event.Summary += " (the time is approximate)"
			}
			switch {
			case !isOfAvailability(c):
				changes = append(changes, event)
			case event.At >= o.At-restartReachMs:
				brokerEvents = append(brokerEvents, event)
			default:
				o.MoreEvents++
			}
		}
	}
	o.addNearest(changes, maxOnsetChanges)
	o.addNearest(brokerEvents, maxOnsetBrokerEvents)
}

// availabilityKinds lists the changes that a restart or an outage of a server causes.
var availabilityKinds = []string{
	"brokerRegistered", "brokerRestarted", "brokerFenced", "brokerUnfenced", "brokerShuttingDown", "controllerElected",
	"leaderLost", "leaderBack", "minIsrLost", "minIsrBack",
}

func isOfAvailability(c *api.MetadataChange) bool {
	changesListener := c.Name != ""
	return slices.Contains(availabilityKinds, c.Kind) && !changesListener
}

// AddOffsetEvents adds the group's rewinds, skips and removals of offsets.
func (o *Onset) AddOffsetEvents(all []api.OffsetEvent) {
	var events []OnsetEvent
	for i := range all {
		events = append(events, OnsetEvent{all[i].At, qualified(all[i].Summary, all[i].Confidence)})
	}
	o.addNearest(events, maxOnsetOffsetEvents)
}

// AddRebalances adds the group's rebalances with their first causes. f is its leading problem.
func (o *Onset) AddRebalances(all []api.Rebalance, f *api.Finding) {
	const maxCauses = 2
	limit := maxOnsetRebalances
	if f.Comparison != nil && len(f.Comparison.Attempts) > 1 { // the attempts show the members' turnover
		limit = 1
	}
	var events []OnsetEvent
	for _, r := range slices.Backward(all) {
		var causes []string
		for i := range r.Causes {
			causes = append(causes, qualified(r.Causes[i].Summary, r.Causes[i].Confidence))
		}
		why := strings.Join(humanize.Limit(slices.Compact(causes), maxCauses), "; ")
		events = append(events, OnsetEvent{r.StartedAt, "rebalance: " + cmp.Or(why, "the cause is not known yet")})
	}
	o.addNearest(events, limit)
}

func qualified(summary, confidence string) string {
	if confidence == "likely" {
		summary += " (likely)"
	}
	return humanize.Escape(summary)
}

// addNearest adds the n events that are nearest to the onset or, if that is unknown, the latest.
func (o *Onset) addNearest(events []OnsetEvent, n int) {
	distance := func(e OnsetEvent) api.Time {
		if o.At == 0 {
			return -e.At
		}
		return max(e.At-o.At, o.At-e.At)
	}
	slices.SortStableFunc(events, func(a, b OnsetEvent) int { return cmp.Compare(distance(a), distance(b)) })
	n = min(n, len(events))
	o.Events = append(o.Events, events[:n]...)
	o.MoreEvents += len(events) - n
	slices.SortStableFunc(o.Events, func(a, b OnsetEvent) int { return cmp.Compare(a.At, b.At) })
}

// timeline prints the events around the onset.
func (e *Explanation) timeline(t *display.Text) {
	o := e.Onset
	if o == nil {
		return
	}
	var rows [][]string
	for _, event := range o.Events {
		rows = append(rows, []string{timeOfDay(t, event.At), event.Summary})
	}
	if o.At != 0 && len(rows) > 0 {
		earlier, _ := slices.BinarySearchFunc(o.Events, o.At, func(e OnsetEvent, at api.Time) int { return cmp.Compare(e.At, at) })
		rows = slices.Insert(rows, earlier, []string{timeOfDay(t, o.At), t.Bold("(the onset)")})
	}
	title := "Changes near the onset"
	if o.At == 0 {
		title = "Latest changes"
	}
	t.Printf("\n%s\n", t.Bold(title))
	t.Table("  ", rows)
	if o.MoreEvents > 0 {
		t.Printf("  and %d more; kraftside history lists them\n", o.MoreEvents)
	}
	if !o.hasMetadataChange {
		t.Printf("  No change to its topics, their ACLs or their brokers is recorded since %s.\n", timeOfDay(t, o.ChangesSince))
	}
	if e.PolledMetadata != nil || e.Now.Polled != nil {
		t.Printf("  Polling can miss changes.\n")
	}
}
