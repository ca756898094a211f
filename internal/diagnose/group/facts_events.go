package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

// eventWindow is how long an irregular change of offsets remains a finding after it has taken effect.
const eventWindow = hour

// addEvent reports the most severe recent event of a kind, so that a retried commit does not hide a reset. Among equally
// severe events, it reports the newest. judge may adjust the finding, and returns its text, or no text to ignore the event.
func (d *diagnosis) addEvent(kind groups.OffsetEventKind, judge func(*groups.OffsetEvent, *engine.Finding) findingText) {
	var worst engine.Finding
	for i := range slices.Backward(d.events) {
		e := &d.events[i]
		if e.Kind != kind || !d.isRelevant(e) {
			continue
		}
		f := engine.Finding{Severity: engine.Warning, Since: e.First, SinceIsBound: isPolled(e), Until: e.Last, OffsetEvent: e}
		if e.Changes == e.Repeats { // otherwise, the other partitions are not recorded
			f.Partitions = partitions{e.Topic: {e.Partition}}
		}
		if text := judge(e, &f); text != (findingText{}) && f.Severity.Compare(worst.Severity) < 0 {
			worst = f
			worst.Text = text
		}
	}
	if worst.Severity != "" {
		d.add(worst, worst.Text)
	}
}

// isRelevant reports whether an event is recent or its replay is far from finished, and concerns a topic that the group consumes.
func (d *diagnosis) isRelevant(e *groups.OffsetEvent) bool {
	// Without metadata, removed offsets may belong to a deleted topic.
	_, exists := d.Topics.ByName(e.Topic)
	mayExist := exists || d.NoMetadata && e.Kind != groups.OffsetsRemoved
	isActive := len(d.Members) > 0 || d.Now-d.lastCommit() <= eventWindow // it must be stopped to restore its offsets
	if !mayExist || !d.subscribes(e.Topic) {
		return false
	}
	return d.Now-d.tookEffect(e) <= eventWindow || isActive && d.replayOf(e).isFarBehind
}

// quietPeriod is how long irregular commits must be absent before they count as ended. Package groups begins a new event after
// the same time, so an event that has ended never continues.
const quietPeriod = 5 * minute

// hasStopped reports whether an event is no longer expected to recur. One that has recurred at longer intervals than quietPeriod
// must also have missed its next turn, so that its finding does not flap.
func (d *diagnosis) hasStopped(e *groups.OffsetEvent) bool {
	interval := (e.Last - e.First) / max(e.Repeats-1, 1)
	for i := range d.events {
		earlier := &d.events[i]
		isAlike := earlier.Kind == e.Kind && earlier.HadMembers == e.HadMembers && earlier.Oscillates() == e.Oscillates()
		if gap := e.First - earlier.Last; isAlike && gap <= stormWindow {
			interval = max(interval, gap)
		}
	}
	return d.Now-d.tookEffect(e) > max(quietPeriod, interval+interval/2)
}

// asHistory makes a finding about an event informational, and returns its text without the remedy.
func (d *diagnosis) asHistory(f *engine.Finding, text findingText) findingText {
	f.Severity, f.Partitions = engine.Info, nil // an answer leads with a finding that has partitions
	return findingText{Summary: text.Summary + ". That was " + engine.Ago(f.OffsetEvent.Last), Evidence: text.Evidence, Detail: text.Detail}
}

// wasResetAfter reports whether a partition's offset was reset to at most the given offset, after a time.
func (d *diagnosis) wasResetAfter(at int64, p lag.Partition, offset int64) bool {
	return slices.ContainsFunc(d.events, func(e groups.OffsetEvent) bool {
		return !e.HadMembers && e.First > at && hasRewind(&e, func(w groups.Rewind) bool { return partitionOf(w) == p && w.To <= offset })
	})
}

// hasRewind reports whether an event has rewound a partition in a way that matches.
func hasRewind(e *groups.OffsetEvent, matches func(groups.Rewind) bool) bool {
	if e.Kind != groups.OffsetsRewound {
		return false
	}
	rewinds, _ := e.Rewinds()
	return slices.ContainsFunc(rewinds, matches)
}

func partitionOf(w groups.Rewind) lag.Partition {
	return lag.Partition{Topic: w.Topic, Number: w.Partition}
}

// tookEffect returns when an event began to affect consumers. For an event in an empty group, that is when the next
// member joined.
func (d *diagnosis) tookEffect(e *groups.OffsetEvent) int64 {
	if e.HadMembers {
		return e.Last
	}
	for i, r := range d.rebalances {
		if r.StartedAt < e.Last {
			break
		}
		// Unless the next older rebalance precedes the event, r counts only if it is the group's first.
		isNext := isFirstRebalance(r)
		if i+1 < len(d.rebalances) {
			isNext = d.rebalances[i+1].StartedAt < e.Last
		}
		if isNext {
			return r.StartedAt
		}
	}
	return e.Last
}

// isFirstRebalance reports whether the oldest retained rebalance is also the group's first.
func isFirstRebalance(oldest *rebalance.Rebalance) bool {
	return oldest.PreviousEpoch <= 1 && !oldest.RecordsMissing && oldest.Polled == nil
}

// isPolled reports whether an offset event was found by polling.
func isPolled(e *groups.OffsetEvent) bool { return kafka.IsPolled(e.RecordOffset) }

func changeOf(e *groups.OffsetEvent) wording.OffsetChange {
	return wording.OffsetChange{
		From: wording.Position{Topic: e.Topic, Partition: e.Partition, Offset: e.From}, To: e.To,
		Changes: e.Changes, Distance: e.Distance, Unconfirmed: e.Unconfirmed,
		RecordOffset: int64(e.RecordOffset), Polled: isPolled(e),
	}
}
