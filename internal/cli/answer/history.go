package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// History lists metadata changes, rebalances, offset events and incidents in chronological order.
type History struct {
	Events []Event   `json:"events"` // oldest first
	Gaps   []api.Gap `json:"gaps"`   // not set for the history of one topic
	// OffsetEvents is ordered oldest first. It is separate from Events, because scripts may rely on every element of
	// Events being a change or a rebalance.
	OffsetEvents []api.OffsetEvent `json:"offsetEvents,omitempty"`
	// Incidents is ordered by start, oldest first. It is not set for the history of one topic.
	Incidents []api.Incident `json:"incidents,omitempty"`
	Scope
	// Period names the time range, as the end of a sentence.
	Period string `json:"-"`

	printed map[string]bool // the keys of the entries that --follow has already printed
}

// Event is one entry in a History: a metadata change or a rebalance.
type Event struct {
	At        api.Time       `json:"at"`
	Change    *api.Change    `json:"change,omitempty"`
	Rebalance *api.Rebalance `json:"rebalance,omitempty"`

	// These fields are set only in the result of History.interleaved.
	offsets  *api.OffsetEvent
	incident *api.Incident
	isEnd    bool // the entry marks the incident's end or last observation, instead of its start
}

// NewHistory merges metadata changes and rebalances into a History in chronological order.
func NewHistory(changes []api.Change, rebalances []api.Rebalance, period string, s Scope) *History {
	h := &History{Events: []Event{}, Gaps: []api.Gap{}, Scope: s, Period: period}
	for i := range changes {
		h.Events = append(h.Events, Event{At: changes[i].Timestamp, Change: &changes[i]})
	}
	for i := range rebalances {
		h.Events = append(h.Events, Event{At: rebalances[i].StartedAt, Rebalance: &rebalances[i]})
	}
	slices.SortFunc(h.Events, compareEvents)
	return h
}

// IsEmpty reports whether h has no events of any kind.
func (h *History) IsEmpty() bool { return len(h.Events)+len(h.OffsetEvents)+len(h.Incidents) == 0 }

// interleaved returns the events of all kinds, oldest first. On a tie, offset events and then incidents come last.
func (h *History) interleaved() []Event {
	all := slices.Clone(h.Events)
	for i := range h.OffsetEvents {
		all = append(all, Event{At: h.OffsetEvents[i].At, offsets: &h.OffsetEvents[i]})
	}
	all = append(all, h.incidentEvents()...)
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return all
}

// compareEvents orders events by time. The two logs use different clocks, so on a tie a metadata change comes before
// the rebalances that it may have triggered.
func compareEvents(a, b Event) int {
	if order := cmp.Compare(a.At, b.At); order != 0 {
		return order
	}
	switch {
	case a.Change != nil && b.Change != nil:
		return merge.CompareChanges(b.Change, a.Change)
	case a.Rebalance != nil && b.Rebalance != nil:
		return -merge.NewestFirst(a.Rebalance, b.Rebalance)
	case a.Change != nil:
		return -1
	}
	return 1
}

// These constants limit how much History prints without -o wide.
const (
	maxEvents = 100
	maxThings = 3 // per change or rebalance
)

// Text prints one line per event with its details beneath it, oldest first.
func (h *History) Text(t *display.Text) {
	defer h.historyNote(t)
	if h.IsEmpty() {
		t.Printf("%s %s\n", h.none("events", " are known"), h.Period)
		return
	}
	shown := h.interleaved()
	if earlier := len(shown) - maxEvents; !t.Wide && earlier > 0 {
		shown = shown[earlier:]
		t.Printf("%s\n", t.Dim(fmt.Sprintf("%s (use -o wide to show all)", humanize.Count(earlier, "earlier event"))))
	}
	if slices.ContainsFunc(shown, func(e Event) bool {
		return e.Change != nil && e.Change.ReplacedLog > 0 && e.Change.Polled == nil ||
			e.Rebalance != nil && e.Rebalance.ReplacedLog
	}) {
		t.Printf("%s\n", t.Dim(replacedLegend(shown)))
	}
	h.lines(t, shown)
	for _, g := range h.Gaps {
		t.Printf("%s\n", gapText(t, &g))
	}
}

// replacedLegend explains the mark on the offsets that may not refer to the current logs.
func replacedLegend(events []Event) string {
	if slices.ContainsFunc(events, func(e Event) bool { return e.Change != nil && changesSource(e.Change) }) {
		return "* offset from before kraftside changed its source"
	}
	return "* offset in a log that has since been replaced"
}

func changesSource(c *api.Change) bool {
	return len(c.Changes) > 0 && c.Changes[0].Kind == "sourceChanged"
}

func (h *History) lines(t *display.Text, events []Event) {
	for i := range events {
		switch e := &events[i]; {
		case e.Change != nil:
			changeLines(t, e.Change)
		case e.incident != nil:
			incidentLines(t, e)
		case e.offsets != nil:
			line(t, e.At, offsetEventWhere(e.offsets), t.Yellow(humanize.Escape(e.offsets.Summary)))
			beneath(t, e.At, humanize.Escape(e.offsets.Detail))
		default:
			rebalanceLine(t, e.Rebalance)
		}
	}
}

// line prints one line of the timeline: the time, the record, and what happened.
func line(t *display.Text, at api.Time, where, what string) {
	t.Printf("%s  %s  %s\n", t.Format(int64(at)), t.Dim(fmt.Sprintf("%-16s", where)), what)
}

// beneath prints an indented detail line under the previous line of the timeline.
func beneath(t *display.Text, at api.Time, what string) {
	t.Printf("%*s  %16s    %s\n", len(t.Format(int64(at))), "", "", what)
}

// placeText returns the position of a change in the metadata log, as shown in the timeline.
func placeText(c *api.Change) string {
	if c.Polled != nil {
		return "metadata polled"
	}
	if c.ReplacedLog > 0 {
		return fmt.Sprintf("metadata %d*", c.Offset)
	}
	return fmt.Sprintf("metadata %d", c.Offset)
}

func changeLines(t *display.Text, c *api.Change) {
	shown := c.Changes
	if !t.Wide {
		shown = shown[:min(len(shown), maxThings)]
	}
	for i := range shown {
		text := humanize.Escape(shown[i].Summary)
		if i > 0 {
			beneath(t, c.Timestamp, text)
			continue
		}
		switch {
		case changesSource(c):
		case c.Polled != nil && c.Snapshot:
			text = fmt.Sprintf("at some point after %s: %s", t.Format(int64(c.Polled.From)), text)
		case c.Polled != nil:
			text += t.Dim(" (within " + humanize.Millis(int64(c.Polled.Until-c.Polled.From)) + ")")
		case c.Snapshot:
			text = fmt.Sprintf("at some point after offset %d: %s", c.FromOffset, text)
		}
		line(t, c.Timestamp, placeText(c), text)
	}
	if more := len(c.Changes) - len(shown) + c.MoreChanges; more > 0 {
		beneath(t, c.Timestamp, t.Dim(fmt.Sprintf("and %d more", more)))
	}
	if text := triggeredText(t, c.Rebalances); text != "" {
		beneath(t, c.Timestamp, t.Yellow("triggered rebalances in")+" "+text)
	}
}

// triggeredText returns a phrase that names the groups that rebalanced because of a metadata change.
func triggeredText(t *display.Text, list []api.SetOff) string {
	var groups []string
	for i := range list {
		if !slices.Contains(groups, list[i].Group) {
			groups = append(groups, list[i].Group)
		}
	}
	if len(groups) == 0 {
		return ""
	}
	return humanize.Count(len(groups), "group") + ": " + shownNames(t, groups)
}

func rebalanceLine(t *display.Text, r *api.Rebalance) {
	what := fmt.Sprintf("%s  %s", t.Bold(humanize.Name(r.Group)), epochText(epochWord(r), r.Epoch))
	if r.Polled != nil {
		what += "  " + t.Dim("after "+t.Format(int64(r.Polled.From)))
	}
	if text := outcome(t, r); text != "" {
		what += "  " + text
	}
	line(t, r.StartedAt, whereText(r), what)
	if !r.Settled {
		beneath(t, r.StartedAt, t.Yellow("cause not known yet"))
		return
	}
	var shown []*api.Cause
	for i := range r.Causes {
		c := &r.Causes[i]
		if slices.ContainsFunc(shown, func(o *api.Cause) bool { return sameChange(o, c) }) || len(shown) == maxThings && !t.Wide {
			continue // already printed for another partition, or over the limit
		}
		shown = append(shown, c)
		text := humanize.Escape(c.Summary)
		if c.Confidence == "likely" {
			text += t.Yellow(" (likely)")
		}
		beneath(t, r.StartedAt, text)
		if c.Trigger != nil {
			beneath(t, r.StartedAt, "  triggered when "+humanize.Escape(c.Trigger.Summary))
		}
	}
	if text := describe.Cost(r.Cost); text != "" {
		beneath(t, r.StartedAt, text)
	}
}

// whereText returns the log position of a rebalance's epoch bump record, taken from the end of the rebalance ID.
func whereText(r *api.Rebalance) string {
	if r.Polled != nil {
		return "polled"
	}
	where := recordText(r.ID)
	if where != "" && r.ReplacedLog {
		where += "*"
	}
	return where
}

// recordText returns the position in __consumer_offsets that a rebalance ID or offset event ID ends with.
func recordText(id string) string {
	parts := strings.Split(id, "/")
	if len(parts) < 2 {
		return ""
	}
	return humanize.Escape("offsets-" + strings.Join(parts[len(parts)-2:], " "))
}

// Followed remembers which history events have been reported, so that --follow prints only the new events from each
// poll. It is not safe for concurrent use.
type Followed struct{ seen map[string]bool }

// New returns the events that were not reported before. A rebalance is reported when its causes are known, again when
// it completes, and again when its partitions have caught up. An offset event is reported again only if its kind
// changes, and an incident if it escalates, ends or resumes.
func (f *Followed) New(h *History) *History {
	now, fresh := make(map[string]bool), *h
	fresh.Events, fresh.Gaps = []Event{}, []api.Gap{}
	for _, e := range h.Events {
		key := eventKey(&e)
		now[key] = true
		if f.seen == nil || key != "" && !f.seen[key] {
			fresh.Events = append(fresh.Events, e)
		}
	}
	fresh.OffsetEvents = slices.DeleteFunc(slices.Clone(h.OffsetEvents), func(e api.OffsetEvent) bool {
		now[e.Kind+e.ID] = true
		return f.seen[e.Kind+e.ID]
	})
	fresh.Incidents = slices.DeleteFunc(slices.Clone(h.Incidents), func(i api.Incident) bool {
		state := fmt.Sprint(incidentStartKey(&i), i.Ongoing, i.HasEnded())
		now[incidentStartKey(&i)], now[state] = true, true
		// fresh may omit the offset event, so its text could not detect the repetition.
		return f.seen[state] || f.seen != nil && h.repeatsOffsetEvent(&i)
	})
	fresh.printed, f.seen = f.seen, now
	return &fresh
}

// eventKey returns a key that identifies e and its current state. It returns "" if the event should not be shown yet.
func eventKey(e *Event) string {
	r := e.Rebalance
	switch {
	case r == nil:
		return fmt.Sprint(e.Change.Offset, e.Change.Timestamp)
	case !r.Settled:
		return ""
	}
	recovered := r.Cost != nil && r.Cost.Recovery != nil && r.Cost.Recovery.At != nil
	return fmt.Sprint(r.ID, r.CompletedAt != nil || r.SupersededBy != nil, recovered)
}

// Show prints the events of h that have not been printed before, if any.
func (f *Followed) Show(out *display.Output, h *History) error {
	fresh := f.New(h)
	if fresh.IsEmpty() {
		return nil
	}
	out.Clock.Now = out.Now()
	return out.Print(fresh, func(t *display.Text) { fresh.lines(t, fresh.interleaved()) })
}
