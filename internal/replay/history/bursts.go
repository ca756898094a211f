package history

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/text/namepattern"
)

// isBulk reports whether a change is of a kind that loops, imports and reassignments produce by the thousands.
func isBulk(c *delta.Change) bool {
	switch c.Kind {
	case delta.TopicCreated, delta.TopicDeleted, delta.TopicRecreated, delta.PartitionsAdded, delta.ReplicasChanged, delta.RacksChanged:
		return true
	}
	return false
}

// isBulk reports whether the entry has only bulk changes, and the configs of the topics that it creates or deletes.
func (e *Entry) isBulk() bool {
	for i := range e.Changes {
		if c := &e.Changes[i]; !isBulk(c) && !e.isConfigOfNewOrDeletedTopic(c) {
			return false
		}
	}
	return len(e.Changes) > 0
}

func (e *Entry) isConfigOfNewOrDeletedTopic(c *delta.Change) bool {
	for i := 0; c.Kind == delta.ConfigChanged && i < len(e.Changes); i++ {
		if other := &e.Changes[i]; other.Topic == c.Topic && (other.Kind == delta.TopicCreated || other.Kind == delta.TopicDeleted) {
			return true
		}
	}
	return false
}

// dropLastBulkChange makes room for a rarer change, and reports whether it could. The first change stays, because it summarizes the entry.
func (e *Entry) dropLastBulkChange() bool {
	for i := len(e.Changes) - 1; i > 0; i-- {
		if c := &e.Changes[i]; isBulk(c) || e.isConfigOfNewOrDeletedTopic(c) {
			e.Changes = slices.Delete(e.Changes, i, i+1)
			return true
		}
	}
	return false
}

// burstKind returns the kind of the bursts that the entry can be part of, or "" if the entry must be shown by itself.
func (e *Entry) burstKind() delta.ChangeKind {
	if len(e.Changes) == 0 || e.Snapshot || e.Changes[0].OfBroker() {
		return ""
	}
	kind := e.Changes[0].Kind
	isMixed := slices.ContainsFunc(e.Changes, func(c delta.Change) bool { return c.Kind != kind })
	if isMixed && !e.isBulk() {
		return ""
	}
	return kind
}

// burstGap is the longest time between two entries of a burst, in milliseconds.
const burstGap = 5 * 60_000

// Burst is a series of entries with the same kind of change, or a single entry. It is ordered newest first.
type Burst []*Entry

// Bursts groups entries, which must be ordered newest first, into bursts of at least minEntries. Every other entry becomes a Burst of
// its own. The result is ordered by each burst's newest entry.
func Bursts(entries iter.Seq[*Entry], minEntries int) (all []Burst) {
	type series struct{ entries Burst }
	var ordered []*Entry
	open, seriesOf := make(map[delta.ChangeKind]*series), make(map[*Entry]*series)
	for e := range entries {
		kind := e.burstKind()
		s := open[kind]
		if s == nil || kind == "" || s.entries.Since()-e.Time > burstGap {
			s = new(series)
			open[kind] = s
		}
		s.entries = append(s.entries, e)
		ordered, seriesOf[e] = append(ordered, e), s
	}
	for i, e := range ordered {
		if b := seriesOf[e].entries; len(b) < minEntries {
			all = append(all, slices.Clip(ordered[i:i+1]))
		} else if b[0] == e {
			all = append(all, b)
		}
	}
	return all
}

// Since returns the time of the oldest entry.
func (b Burst) Since() int64 { return b[len(b)-1].Time }

// NumChanges returns the number of changes, including those that the entries do not list.
func (b Burst) NumChanges() (n int) {
	for _, e := range b {
		n += len(e.Changes) + e.More
	}
	return n
}

// TopicPattern returns the pattern of most of the latest topic names, such as tmp-<uuid>, or "".
func (b Burst) TopicPattern() string {
	var names []string
	for _, e := range b {
		if topic := e.Changes[0].Topic; topic != "" {
			names = append(names, topic)
		}
	}
	return namepattern.Of(names)
}
