package lag

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/text/wording"
)

// tolerance is the maximum age, in milliseconds, of the oldest uncommitted message at which a group still counts as
// caught up. It is twice the commit interval of most clients.
const tolerance = 10 * second

// readState is one group's progress in one partition. There may be hundreds of thousands of read states, so rarely
// needed fields are behind pointers.
type readState struct {
	log       *log
	committed int64
	// next is the offset of the oldest message that the group has yet to read. It exceeds committed after transaction
	// markers or a compaction gap. first equals next, unless retention has deleted that message.
	next, first int64
	end         int64 // end offset in the last round, or -1 if unknown
	// seen is when the message at first was written. It is cached because the timeline loses precision while a group is
	// stalled.
	seen span
	pace
	state State
	doubt

	stamp *stamp
	loss  *loss
	jump  *Jump
	ahead *mark        // the first commit beyond the end offset, and when it was seen
	share *ShareOffset // nil unless the group is a share group
}

// mark is an offset and the time at which it was observed, in Unix milliseconds.
type mark struct{ at, offset int64 }

func newReadState(l *log, c mark) readState {
	return readState{log: l, committed: c.offset, next: c.offset, first: c.offset, end: -1, movedAt: c.at}
}

// commit records the group's current committed offset. empty indicates whether the group has no members.
func (r *readState) commit(c mark, empty bool) {
	switch {
	case c.offset == r.committed || c.offset < 0: // most clients recommit unchanged offsets
		return
	case r.committed < 0: // a share group's first start offset
		stored := r.loss
		*r = newReadState(r.log, c)
		r.loss = stored
	case c.offset < r.committed: // the offset was reset
		r.pace, r.stamp, r.jump = pace{movedAt: c.at}, nil, nil
	default:
		r.watchJump(c)
		r.advance(c, c.at-max(r.movedAt, cmp.Or(r.seen.likely, c.at)), r.state == Stalled || empty || r.jumps(c))
	}
	r.committed, r.next, r.doubt = c.offset, c.offset, doubt{}
	r.moveTo(c.offset)
}

func (r *readState) moveTo(first int64) {
	if r.first != first {
		r.first, r.seen = first, span{}
	}
}

// skipTo advances r.first, the offset of the oldest uncommitted message, to the given offset. The skipped offsets must
// contain no messages.
func (r *readState) skipTo(offset int64) {
	if r.next == r.first {
		r.next = max(r.next, offset)
	}
	r.moveTo(max(r.first, offset))
}

// refresh updates the read state from the latest information about its log.
func (r *readState) refresh(g *group) {
	l := r.log
	if len(l.ends) == 0 {
		return
	}
	last := l.ends.last()
	if last.end < r.end && last.end <= r.first { // the log was truncated, which invalidates earlier lookups
		r.next, r.first, r.seen, r.stamp, r.doubt = r.committed, r.committed, span{}, nil, doubt{}
	}
	if last.end > r.end {
		r.logGrew(g)
	}
	if r.end = last.end; r.lacksStart() {
		r.state = Unknown
		return
	}
	if s := r.share; r.hasShareLag() {
		// Records are acknowledged almost in order, because a record lock expires within seconds.
		r.next = max(r.next, l.ends.reached(s.At)-s.Lag)
	}
	mayBeAcknowledged := r.mayBeAcknowledged(g.at)
	if !mayBeAcknowledged {
		r.watchStart(g.at)
	}
	r.moveTo(max(r.first, r.next, l.start))
	if r.first < r.end && !r.seen.known() {
		r.seen = l.ends.when(r.first)
	}
	// A commit is often newer than the sampled end offset. It counts as ahead only if a later sample is still below it.
	if r.committed <= r.end {
		r.ahead = nil
	} else if r.ahead == nil || r.ahead.offset <= r.end {
		r.ahead = &mark{g.at, r.committed}
	}
	if r.state = r.classify(g); r.state == Stalled && r.inDoubt() && !g.empty || r.deletedInDoubt() {
		r.state = Unknown
	}
	if mayBeAcknowledged && (r.state == Stalled || r.overtaken()) {
		r.state = Unknown
	}
}

// hasShareLag reports whether the coordinator counts a share group's unprocessed records (KIP-1226).
func (r *readState) hasShareLag() bool { return r.share != nil && r.share.Lag >= 0 }

// mayBeAcknowledged reports whether a share group that looks stalled may have acknowledged its whole backlog. Kafka persists
// the start offset from before each acknowledgement (SharePartition.writeShareGroupState). Without the coordinator's
// count, only a newer record that fails to move the start offset proves that records are waiting.
func (r *readState) mayBeAcknowledged(now int64) bool {
	if r.share == nil || r.hasShareLag() || !r.stuck(now) {
		return false
	}
	return r.log.ends.writtenAtLeast(r.movedAt, now-r.overdueAfter()) == 0
}

// lacksStart reports whether the coordinator returned no start offset for a share group. Kafka returns -1 without an
// error code if it fails to read the group's state, so -1 does not prove that the group has not started
// (GroupCoordinatorService.computeShareGroupLagAndBuildResponse).
func (r *readState) lacksStart() bool { return r.share != nil && r.share.Start < 0 }

// unused reports whether a share group has never had a start offset in a partition that holds no messages.
func (r *readState) unused() bool {
	return r.committed < 0 && r.lacksStart() && r.share.Problem == "" && r.end == r.log.start
}

// hasBacklog reports whether there is a message that the group has not committed.
func (r *readState) hasBacklog() bool { return r.first < r.end && (r.share == nil || r.share.Lag != 0) }

// blocked reports whether the last lookup found an open transaction at the oldest uncommitted message.
func (r *readState) blocked() bool {
	return r.stamp != nil && r.stamp.offset == r.first && r.stamp.note == OpenTransaction
}

// written returns when the oldest uncommitted message was written. byTimestamp reports whether the estimate relies on a
// message timestamp.
func (r *readState) written() (at span, byTimestamp bool) {
	if r.stamp == nil || !r.stamp.known() {
		return r.seen, false
	}
	s := r.stamp.corrected(r.log.skew)
	// The time of a sample is only an estimate, so a message that it includes can be slightly newer.
	if excess := s.latest - r.seen.latest; r.seen.earliest == 0 && 0 <= excess && excess <= inFlight {
		return span{min(s.earliest, r.seen.latest-inFlight), min(s.likely, r.seen.latest), r.seen.latest}, true
	}
	if r.stamp.offset != r.first {
		return r.after(s)
	}
	s.earliest, s.latest = max(s.earliest, r.seen.earliest-inFlight), min(s.latest, r.seen.latest)
	if s.earliest > s.latest {
		return r.seen, false // the producer's clock is wrong, and not by the measured skew
	}
	s.likely = min(max(s.likely, s.earliest), s.latest)
	return s, true
}

// after estimates when the oldest uncommitted message was written, for a group that has advanced since the last
// timestamp lookup. s is the result of that lookup. byTimestamp reports whether the estimate relies on s.
func (r *readState) after(s span) (at span, byTimestamp bool) {
	from, to := point{at: s.likely, end: r.stamp.offset}, r.log.ends[0]
	if r.seen.earliest > 0 || from.at >= to.at || from.end > r.first || r.first >= to.end {
		return r.seen, false
	}
	return span{s.earliest, between(from, to, float64(r.first-from.end)), to.at}, true
}

// describe returns the group's lag in this partition as of the last polling round.
func (r *readState) describe(g *group) PartitionLag {
	l := r.log
	p := PartitionLag{
		Partition: l.Partition, Lag: unknown(l.problem), Committed: r.committed, Start: l.start, End: r.end, CommittedAt: r.movedAt,
		Note: r.note(g), Jump: r.jump, Backdated: max(0, l.skew.likely),
	}
	if p.Note == OpenTransaction {
		p.Transaction = r.stamp.transaction
	}
	if r.loss != nil {
		p.LastLoss = r.loss.last
		if r.overtaken() && r.loss.suspect.offset == r.committed {
			p.OutOfRangeSince = r.loss.suspect.at
		}
	}
	if r.stamp != nil && r.stamp.offset == r.first {
		p.Batches = r.stamp.batches
	}
	if r.share != nil {
		p.Dropped = r.share.Dropped
	}
	if r.state == Unknown {
		p.Unknown = 1
		switch {
		case r.lacksStart():
			p.Problem = cmp.Or(r.share.Problem, wording.LagNoShareStart)
		case r.committed < r.end && r.mayBeAcknowledged(g.at):
			p.Messages, p.Lost, p.Problem = r.messages(), r.loss.count(), cmp.Or(l.problem, wording.LagMayBeAcknowledged)
		case r.inDoubt() || r.deletedInDoubt():
			p.Messages, p.Lost, p.Problem = r.messages(), r.loss.count(), cmp.Or(l.problem, wording.LagMayBeNoMessage)
		default:
			p.Problem = cmp.Or(l.problem, wording.LagNoRecentEnd)
		}
		return p
	}
	p.State, p.Messages, p.Lost = r.state, r.messages(), r.loss.count()
	if r.isAhead() {
		p.Ahead = r.committed - max(r.end, l.logEnd.offset)
	}
	p.ReadRate, p.WriteRate = r.readRate(g.at), l.rate
	if !r.hasBacklog() {
		p.Age.Most = max(0, g.at-l.ends.last().at) // a message may have arrived since the sample
		return p
	}
	at, byTimestamp := r.written()
	p.Age = Age{
		Likely: max(0, g.at-at.likely), Least: max(0, g.commitsAsOf()-at.latest), Most: max(0, g.at-at.earliest),
		ByTimestamp: byTimestamp,
	}
	if at.earliest == 0 {
		p.Age.Most = None
	}
	p.AgeAtCommit = max(0, r.movedAt-at.likely)
	p.CatchUpIn, p.LossIn = r.catchUpIn(g.at), l.lossIn(&p.Lag)
	return p
}

// exceedsWatermark reports whether a sample has confirmed that the committed offset is beyond the high watermark. During a round, the
// log may already have a newer sample than r.end.
func (r *readState) exceedsWatermark() bool {
	return r.ahead != nil && r.log.ends.last().at > r.ahead.at && r.log.ends.last().end < r.ahead.offset
}

// isAhead reports whether the committed offset is beyond the leader's log end. The high watermark cannot prove that. A new leader's is
// behind its predecessor's until all in-sync followers have fetched (KIP-207), and stays there while replication is stalled.
func (r *readState) isAhead() bool {
	return r.exceedsWatermark() && r.log.logEnd.at > r.ahead.at && r.log.logEnd.offset < r.ahead.offset
}

// wantsLogEnd reports whether isAhead lacks a recent log end offset.
func (r *readState) wantsLogEnd(now int64) bool {
	measuredAt := r.log.logEnd.at
	return r.exceedsWatermark() && r.log.problem == "" && (measuredAt <= r.ahead.at || now-measuredAt >= lookupRetryInterval)
}

// messages returns the lag in offsets.
func (r *readState) messages() int64 {
	if r.hasShareLag() {
		return r.share.Lag
	}
	return max(0, r.end-r.committed)
}

func (r *readState) note(g *group) Note {
	switch {
	case !g.subscribes(r.log.Topic):
		return Unsubscribed
	case r.committed >= r.end || r.lacksStart():
		return ""
	case r.blocked():
		return OpenTransaction
	case r.inDoubt() && r.first+1 == r.end:
		return MayBeMarker
	case r.inDoubt() && (r.state == Unknown || r.state == Stalled) || r.deletedInDoubt():
		return MayBeAborted
	case r.log.retention.Compact:
		return Compacted
	case r.next >= r.end && r.share == nil:
		return Markers
	}
	return ""
}
