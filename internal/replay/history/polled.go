package history

import (
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/kafka"
)

// Polled returns the time range, in Unix milliseconds, in which the changes of an entry happened if they were found by
// polling. ok is false for an entry from the metadata log.
func (e *Entry) Polled() (from, until int64, ok bool) {
	if !kafka.IsPolled(e.Offset) {
		return 0, 0, false
	}
	from = e.Time
	if e.Snapshot { // its time is when it was taken
		from = min(from, kafka.PollTime(e.From-1))
	}
	return from, kafka.PollTime(e.Offset), true
}

// Summary describes the entry's change with index i in one sentence.
func (e *Entry) Summary(i int) string {
	if kafka.IsPolled(e.Offset) {
		return e.Changes[i].PolledSummary()
	}
	return e.Changes[i].Summary()
}

// changesSource reports whether d is from the metadata log while the history so far ends with polls, or vice versa.
func (l *Log) changesSource(d *delta.Delta) bool {
	last, at := d.Base().Provenance().Offset, d.Image().Provenance().Offset
	if len(l.entries) > 0 {
		last = l.newest().Offset
	}
	return last >= 0 && at >= 0 && kafka.IsPolled(last) != kafka.IsPolled(at)
}

// changeSource continues the history with a delta for which changesSource is true. Offsets from the two sources are not
// comparable, so it starts a new log number. Their images are not comparable either, because polls see less.
func (l *Log) changeSource(d *delta.Delta) *Entry {
	at := d.Image().Provenance()
	if !at.Polled() && len(l.entries) > 0 && at.AppendTime <= kafka.PollTime(l.newest().Offset) {
		return nil // the log is read from its start, and polls have covered this part
	}
	l.replaced = replaced{log: l.log + 1}
	marker := delta.Change{Kind: delta.SourceChanged, New: "log"}
	if at.Polled() {
		marker.New = "poll"
	}
	e := &Entry{Log: l.log, Offset: at.Offset, From: at.Offset, Epoch: at.Epoch, Time: at.AppendTime}
	if d.IsSnapshot() {
		l.Skipped = e.Time
	} else {
		e = l.entry(d, d.Base().Provenance().Offset+1)
	}
	e.Changes = slices.Insert(e.Changes, 0, marker)
	return l.keep(e)
}

// isPollArtifact reports whether a change in polled delta d may only reflect what the poller has learned since the
// previous poll. It fetches settings less often than topics, and learns the rack of a broker only once it is listed.
func isPollArtifact(d *delta.Delta, c *delta.Change) bool {
	switch c.Kind {
	case delta.ConfigChanged, delta.FeatureChanged:
		return true
	case delta.BrokerRackChanged, delta.RacksChanged:
		for was := range d.Base().Cluster().Brokers() {
			if is, ok := d.Image().Cluster().Broker(was.ID); ok && len(was.EndPoints) == 0 && is.Rack != nil {
				return true
			}
		}
	}
	return false
}
