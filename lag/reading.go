package lag

import "cmp"

// tolerance is the age up to which a group counts as being at the end: twice the time between two
// commits of most clients.
const tolerance = 10 * second

// reading is one group in one partition. There may be hundreds of thousands, so what few of them need
// is behind pointers.
type reading struct {
	log       *log
	committed int64
	// next is the offset of the oldest message that the group has yet to read. It is beyond committed after
	// markers of transactions or a gap of compaction. first is the same, unless retention has deleted that one.
	next, first int64
	end         int64 // of the log in the last round; -1 if it was not known
	// seen is when first was written. It is kept, because the timeline gets coarse while a group stands.
	seen span
	pace
	state State

	stamp *stamp
	loss  *loss
	ahead *mark        // the first commit that was beyond the end, and when it was seen
	share *ShareOffset // if its coordinator counts the lag
}

// mark is an offset at a time.
type mark struct{ at, offset int64 }

func newReading(l *log, c mark) reading {
	return reading{log: l, committed: c.offset, next: c.offset, first: c.offset, end: -1, pace: pace{movedAt: c.at}}
}

// commit takes the offset that the group has now.
func (r *reading) commit(c mark, empty bool) {
	switch {
	case c.offset == r.committed: // most clients commit again what they have committed
		return
	case c.offset < r.committed: // somebody has reset it
		r.pace, r.stamp = pace{movedAt: c.at}, nil
	default:
		r.advance(c, c.at-max(r.movedAt, cmp.Or(r.seen.likely, c.at)), r.state == Stalled || empty || r.jumps(c))
	}
	r.committed, r.next = c.offset, c.offset
	r.moveTo(c.offset)
}

func (r *reading) moveTo(first int64) {
	if r.first != first {
		r.first, r.seen = first, span{}
	}
}

// skipTo notes that from first up to an offset there is nothing to read.
func (r *reading) skipTo(offset int64) {
	if r.next == r.first {
		r.next = max(r.next, offset)
	}
	r.moveTo(max(r.first, offset))
}

// settle brings the reading up to what is known of its log.
func (r *reading) settle(g *group) {
	l := r.log
	if len(l.ends) == 0 {
		return
	}
	last := l.ends.last()
	if last.end < r.end && last.end <= r.first { // the log was cut, and what was found there is void
		r.next, r.first, r.seen, r.stamp = r.committed, r.committed, span{}, nil
	}
	r.end = last.end
	if s := r.share; s != nil {
		// Records are acknowledged nearly in order: a lock on one ends after seconds.
		r.next = max(r.next, l.ends.reached(s.At)-s.Lag)
	}
	r.watchStart(g.at)
	r.moveTo(max(r.first, r.next, l.start))
	if s := r.stamp; s != nil && s.note == MayBeMarker && s.offset == r.first && r.first+1 < r.end && g.members > 0 {
		r.skipTo(r.first + 1) // or the next message would be as old as the marker
	}
	if r.first < r.end && !r.seen.known() {
		r.seen = l.ends.when(r.first)
	}
	// A commit is often newer than the end offset. It is ahead only if a later end offset is still below it.
	if r.committed <= r.end {
		r.ahead = nil
	} else if r.ahead == nil || r.ahead.offset <= r.end {
		r.ahead = &mark{g.at, r.committed}
	}
	r.state = r.judge(g)
}

// waits reports whether there is a message that the group has not committed.
func (r *reading) waits(g *group) bool {
	if r.share != nil && r.share.Lag == 0 {
		return false
	}
	return r.first < r.end && (r.noteOfStamp() != MayBeMarker || g.members == 0)
}

func (r *reading) noteOfStamp() Note {
	if s := r.stamp; s != nil && s.offset == r.first && (s.note != MayBeMarker || r.first+1 == r.end) {
		return s.note
	}
	return ""
}

// written is when the oldest message was written that waits.
func (r *reading) written() (at span, byTimestamp bool) {
	if r.stamp == nil || !r.stamp.known() {
		return r.seen, false
	}
	s := r.stamp.corrected(r.log.skew)
	if r.stamp.offset != r.first {
		return r.after(s)
	}
	s.earliest, s.latest = max(s.earliest, r.seen.earliest-inFlight), min(s.latest, r.seen.latest)
	if s.earliest > s.latest {
		return r.seen, false // the producer's clock is wrong, and not as that of new messages
	}
	s.likely = min(max(s.likely, s.earliest), s.latest)
	return s, true
}

// after is written for a group that has gone on since the last lookup, which found s.
func (r *reading) after(s span) (at span, byTimestamp bool) {
	from, to := point{at: s.likely, end: r.stamp.offset}, r.log.ends[0]
	if r.seen.earliest > 0 || from.at >= to.at || from.end > r.first || r.first >= to.end {
		return r.seen, false
	}
	return span{s.earliest, between(from, to, float64(r.first-from.end)), to.at}, true
}

// describe is the reading as of the group's last round.
func (r *reading) describe(g *group) PartitionLag {
	l := r.log
	p := PartitionLag{Partition: l.Partition, Lag: unknown(l.problem), Committed: r.committed, End: r.end, CommittedAt: r.movedAt, Note: r.note(g)}
	if r.state == Unknown {
		p.Unknown, p.Problem = 1, cmp.Or(l.problem, "no recent end offset is known")
		return p
	}
	p.State, p.Messages, p.Lost = r.state, max(0, r.end-r.committed), r.loss.count()
	if r.share != nil {
		p.Messages = r.share.Lag
	}
	if r.ahead != nil && l.ends.last().at > r.ahead.at {
		p.Ahead = r.committed - r.end
	}
	p.ReadRate, p.WriteRate = r.readRate(g.at), l.rate
	if !r.waits(g) {
		p.Age.Most = max(0, g.at-l.ends.last().at) // a message may have come since
		return p
	}
	at, byTimestamp := r.written()
	p.Age = Age{Likely: max(0, g.at-at.likely), Least: max(0, g.at-at.latest), Most: max(0, g.at-at.earliest), ByTimestamp: byTimestamp}
	if at.earliest == 0 {
		p.Age.Most = None
	}
	p.AgeAtCommit = max(0, r.movedAt-at.likely)
	p.CatchUpIn, p.LossIn = r.catchUpIn(g.at), l.lossIn(&p.Lag)
	return p
}

func (r *reading) note(g *group) Note {
	switch {
	case !g.subscribes(r.log.Topic):
		return Unsubscribed
	case r.committed >= r.end:
		return ""
	case r.noteOfStamp() != "":
		return r.noteOfStamp()
	case r.log.retention.Compact:
		return Compacted
	case r.next >= r.end && r.share == nil:
		return Markers
	}
	return ""
}
