package findings

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/rebalance"
)

const (
	// eventWindow is how long an irregular change of offsets remains a finding after it has taken effect.
	eventWindow = hour
	// lateCommit is how much older than the previous commit a retried commit may be.
	lateCommit = 15 * second
	// rejoinWait is how long a forward jump may still be retracted, because an evicted member committed it and then
	// rejoined. It covers group.initial.rebalance.delay.ms and the delay of reading from a log directory.
	rejoinWait = 10 * second
	// forecastHorizon is how far ahead a loss of messages or offsets is reported.
	forecastHorizon = 24 * hour
)

// checkContinuity checks that the group neither repeats nor misses messages, now or in the near future.
func (d *diagnosis) checkContinuity() {
	for _, e := range slices.Backward(d.events) {
		d.checkEvent(&e)
	}
	d.checkResets()
	d.checkDropped()
	expiring := d.checkExpiry()
	var lost, ahead, atRisk partitions
	for p := range d.lagging {
		if p.Lost > 0 {
			lost.add(p.Topic, p.Number)
		}
		if p.Ahead > 0 {
			ahead.add(p.Topic, p.Number)
		}
		expiresFirst := expiring.partitions.contains(p.Topic, p.Number) && expiring.lastIn <= p.LossIn
		if p.LossIn != lag.None && p.LossIn < forecastHorizon && p.Lost == 0 && !expiresFirst {
			atRisk.add(p.Topic, p.Number)
		}
	}
	if lost != nil {
		d.add(Finding{Kind: messagesLost, Severity: d.unlessDormant(Critical), Partitions: lost},
			sentence.MessagesLost(d.ID, d.lag.Lost, lost))
	}
	if ahead != nil {
		d.add(Finding{Kind: aheadOfLog, Severity: d.unlessDormant(Warning), Partitions: ahead},
			sentence.AheadOfLog(d.ID, d.lag.Ahead, ahead))
	}
	if atRisk != nil {
		d.add(Finding{Kind: retentionRisk, Severity: d.unlessDormant(Warning), Confidence: rebalance.Likely, Partitions: atRisk},
			sentence.RetentionRisk(d.ID, atRisk, d.lag.LossIn))
	}
}

// checkDropped reports the records that a share group gave up on.
func (d *diagnosis) checkDropped() {
	if d.Type != groups.Share {
		return
	}
	f := Finding{Kind: recordsDropped, Severity: Warning, Since: never}
	var affected partitions
	var last *lag.PartitionLag
	var records int64
	isKnown := d.lag != nil
	for p := range d.lagging {
		isKnown = isKnown && p.Dropped != nil
		if p.Dropped == nil || p.Dropped.Records == 0 {
			continue
		}
		affected.add(p.Topic, p.Number)
		records += p.Dropped.Records
		f.Since = min(f.Since, p.Dropped.First)
		if last == nil || p.Dropped.Last > last.Dropped.Last {
			last = p
		}
	}
	if affected != nil {
		f.Partitions = affected
		at := sentence.Position{Topic: last.Topic, Partition: last.Number, Offset: last.Dropped.Offset}
		d.add(f, sentence.RecordsDropped(d.ID, records, affected, at, last.Dropped.Deliveries))
	} else if !isKnown {
		d.Unchecked = append(d.Unchecked, sentence.UncheckedDroppedRecords)
	}
}

// unlessDormant returns the given severity, or Info for a group that appears to be abandoned.
func (d *diagnosis) unlessDormant(severity Severity) Severity {
	if d.lag != nil && d.lag.Dormant {
		return Info
	}
	return severity
}

// checkEvent reports an irregular change of offsets, if it is recent. Call it for the newest event first. An older
// event replaces the finding of its kind only if it is more severe, so that a retried commit does not hide a reset.
func (d *diagnosis) checkEvent(e *groups.OffsetEvent) {
	// Without metadata, removed offsets may belong to a deleted topic.
	_, exists := d.topics.ByName(e.Topic)
	mayExist := exists || d.noMetadata && e.Kind != groups.OffsetsRemoved
	if !mayExist || !d.subscribes(e.Topic) || d.now-d.tookEffect(e) > eventWindow {
		return
	}
	f := Finding{Severity: Warning, Since: e.First}
	if e.Changes == e.Repeats { // otherwise, the other partitions are not recorded
		f.Partitions = partitions{e.Topic: {e.Partition}}
	}
	change := sentence.OffsetChange{
		From: sentence.Position{Topic: e.Topic, Partition: e.Partition, Offset: e.From}, To: e.To,
		Changes: e.Changes, Distance: e.Distance, RecordOffset: int64(e.RecordOffset), Polled: isPolled(e),
	}
	var text sentence.Diagnosis
	switch {
	case e.Oscillates():
		f.Kind, f.Confidence, text = offsetsOscillate, rebalance.Likely, sentence.OffsetsOscillate(d.ID, change, e.Repeats)
	case e.Kind == groups.OffsetsRewound && e.HadMembers && !isPolled(e) && !d.followsRebalance(e) && d.isWithinOneCommit(e):
		f.Kind, f.Severity, f.Partitions, text = offsetsRewound, Info, nil, sentence.CommitOutOfOrder(d.ID, change)
	case e.Kind == groups.OffsetsRewound:
		f.Kind, text = offsetsRewound, sentence.OffsetsRewound(d.ID, change, e.HadMembers, d.followsRebalance(e))
		if e.HadMembers && d.isWithinOneCommit(e) {
			f.Severity = Info // at-least-once consumers read a few messages again after a rebalance
		}
	case e.Kind == groups.OffsetsAdvancedWhileEmpty && !d.mayBeRetracted(e):
		f.Kind, f.Confidence, text = offsetsSkipped, rebalance.Likely, sentence.OffsetsSkipped(d.ID, change)
		if isPolled(e) {
			f.Severity = Info // a job that runs between two polls looks the same
		}
	// A group that has members keeps the offsets of its topics, unless a topic is deleted.
	case e.Kind == groups.OffsetsRemoved && !e.HadMembers && len(d.Members) > 0:
		f.Kind, text = offsetsRemoved, sentence.OffsetsRemoved(d.ID, change)
	}
	d.Findings = slices.DeleteFunc(d.Findings, func(newer Finding) bool {
		return newer.Kind == f.Kind && f.Severity.Compare(newer.Severity) < 0
	})
	if f.Kind != "" && !d.has(f.Kind) {
		d.add(f, text)
	}
}

// mayBeRetracted reports whether it is too early to tell a forward reset from the last commit of an evicted member.
func (d *diagnosis) mayBeRetracted(e *groups.OffsetEvent) bool {
	return len(d.Members) == 0 && !d.offline && !isPolled(e) && max(d.now-e.Last, e.Last-d.now) < rejoinWait
}

// isWithinOneCommit reports whether a rewind is no larger than the group's progress between two commits. A commit that a
// client retries after a coordinator change arrives after newer ones, and looks like such a rewind.
func (d *diagnosis) isWithinOneCommit(e *groups.OffsetEvent) bool {
	if d.lag == nil {
		return false
	}
	// However low the rates are now, a commit advances by at least one message.
	return e.Distance <= e.Changes || float64(e.Distance) <= max(d.lag.ReadRate, d.lag.WriteRate)*lateCommit/second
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
		isOldest := i+1 == len(d.rebalances)
		if isOldest && r.PreviousEpoch <= 1 && !r.RecordsMissing && r.Polled == nil || !isOldest && d.rebalances[i+1].StartedAt < e.Last {
			return r.StartedAt
		}
	}
	return e.Last
}

// followsRebalance reports whether an event began within a minute after the rebalance that produced its epoch.
func (d *diagnosis) followsRebalance(e *groups.OffsetEvent) bool {
	return slices.ContainsFunc(d.rebalances, func(r *rebalance.Rebalance) bool {
		return r.Epoch == e.Epoch && r.StartedAt <= e.First && e.First-r.StartedAt <= minute
	})
}
