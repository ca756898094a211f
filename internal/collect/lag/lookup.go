package lag

import (
	"cmp"
	"context"
	"maps"
	"slices"
)

const (
	// exactEnough is the uncertainty that is acceptable without a lookup, unless 1% of the age is larger.
	exactEnough = 3 * second
	// inFlight is the time allowed for a message to travel from its producer to all replicas.
	inFlight = second
	// lookupRetryInterval is how often to recheck an open transaction or retry a lookup that found nothing.
	lookupRetryInterval = 30 * second
	// checkInterval is how often to measure the skew and size of a log in which a group is behind.
	checkInterval = 5 * minute
)

// stamp is the result of a timestamp lookup at one offset.
type stamp struct {
	span        // by the clock that set the timestamp
	offset      int64
	note        Note
	lookedAt    int64
	stuck       bool // the value of Lookup.Stuck in the request
	unfinished  bool
	transaction *Transaction
	batches     *Batches
	inspected   bool // the value of Lookup.Batches in the request
}

func (s *stamp) isCorrupt() bool { return s.batches != nil && s.batches.Corrupt }

// corrected returns the looked-up timestamp converted to the local clock, given the measured clock skew. The skew may
// have been different when the message was written, so the correction only ever widens the bounds.
func (s *stamp) corrected(skew span) span {
	return span{max(1, s.earliest+min(skew.earliest, 0)), s.likely + skew.likely, s.latest + max(skew.latest, 0)}
}

// pendingLookup is a timestamp lookup and the groups that are waiting for its result. A lookup with no groups
// measures the log's clock skew and size instead.
type pendingLookup struct {
	Lookup
	log      *log
	groups   []*group
	lookedAt int64 // time of the previous lookup; the longest waiting goes first
	seen     span  // when the message was observed to arrive, if the lookup measures the skew
	round    int64 // when the round began, if the lookup measures the log end offset
}

// groupReadState is a readState together with its group.
type groupReadState struct {
	group *group
	*readState
}

// stuck reports whether the group's committed offset has been unchanged for so long that the group may be blocked.
func (r *readState) stuck(now int64) bool { return now-r.movedAt > tolerance }

// mayBeHeld reports whether a transaction may be the reason that the group's committed offset is not advancing.
func (r *readState) mayBeHeld(now int64) bool { return r.log.transactions && r.stuck(now) }

// wantsBatches reports whether the record batch at the committed offset is of interest. A stall of less than a minute is no
// problem yet, and the batches of abandoned groups would make brokers read cold segments.
func (r *readState) wantsBatches(now int64) bool {
	return r.log.hasBatches && r.state == Stalled && now-max(r.movedAt, r.seen.likely) >= minute && now-r.movedAt < 24*hour
}

// wantsLookup reports whether a timestamp lookup could improve the estimated age of the oldest uncommitted message.
// Nearly all groups keep up and therefore need no lookups.
func (r *readState) wantsLookup(now int64) bool {
	if r.first >= r.end || r.log.problem != "" || r.lacksStart() {
		return false
	}
	if s := r.stamp; s != nil && s.offset == r.first {
		mayHeal := s.isCorrupt() && r.wantsBatches(now) // another replica may become the leader
		mayChange := s.note == OpenTransaction || !s.known() || mayHeal
		return s.unfinished || r.mayBeHeld(now) && !s.stuck || r.wantsBatches(now) && !s.inspected ||
			now-s.lookedAt >= lookupRetryInterval && mayChange
	}
	age := now - r.seen.likely
	imprecise := r.seen.latest-r.seen.earliest > max(exactEnough, age/100)
	return r.seen.earliest == 0 || age > tolerance && (imprecise || r.stuck(now))
}

// newest returns when the log's newest message was observed to arrive, and whether that observation is precise enough
// to measure clock skew.
func (l *log) newest() (span, bool) {
	at := l.ends.when(l.ends.last().end - 1)
	return at, at.latest-at.earliest <= 2*tolerance
}

func (l *log) wantsCheck(now int64) bool {
	if now-l.checkedAt < checkInterval || l.problem != "" || l.ends.last().end <= l.start {
		return false
	}
	_, seen := l.newest()
	return seen
}

// pendingLookups is a set of timestamp lookups that are sent together. It holds at most one lookup per partition log.
type pendingLookups map[*log]*pendingLookup

// lookupPlan holds the timestamp lookups of one polling round. The checks, which measure each log's clock skew, run
// first, because the skew is needed to interpret the other timestamps.
type lookupPlan struct{ checks, lookups, logEnds pendingLookups }

func newLookupPlan() lookupPlan {
	return lookupPlan{make(pendingLookups), make(pendingLookups), make(pendingLookups)}
}

// add schedules the timestamp lookups that read state r needs.
func (w lookupPlan) add(r groupReadState) {
	l, now := r.log, r.group.at
	wants := r.wantsLookup(now)
	if wants {
		w.lookups.addLookup(r, now)
	}
	if (wants || r.state > KeepsUp) && l.wantsCheck(now) {
		at, _ := l.newest()
		w.checks[l] = &pendingLookup{log: l, seen: at,
			Partition: l.Partition, Offset: r.end - 1, End: r.end, Guess: at.likely - l.skew.likely,
			Size: l.retention.Bytes >= 0, Tiered: l.retention.Bytes >= 0 && l.retention.Tiered}
	}
	if r.wantsLogEnd(now) {
		w.logEnds[l] = &pendingLookup{log: l, lookedAt: l.logEnd.at, round: now,
			Partition: l.Partition, Offset: r.end, End: r.end, LogEnd: true}
	}
}

func (all pendingLookups) addLookup(r groupReadState, now int64) {
	l, lookedAt := r.log, int64(0)
	if r.group.isUrgent {
		lookedAt = -1
	} else if r.stamp != nil {
		lookedAt = r.stamp.lookedAt
	}
	at, _ := r.written()
	guess := at.likely
	if at.earliest == 0 { // the message predates all samples, and a group stalls at about its last commit
		guess = min(guess, r.movedAt)
	}
	guess -= l.skew.likely
	switch e := all[l]; {
	case e != nil && e.Offset == r.first:
		e.groups, e.Stuck, e.Batches = append(e.groups, r.group), e.Stuck || r.mayBeHeld(now), e.Batches || r.wantsBatches(now)
		if r.group.isUrgent {
			e.lookedAt = lookedAt
		}
	case e == nil || lookedAt < e.lookedAt || lookedAt == e.lookedAt && r.first < e.Offset:
		all[l] = &pendingLookup{
			Partition: l.Partition, Offset: r.first, End: r.end, Guess: guess, Stuck: r.mayBeHeld(now), Batches: r.wantsBatches(now),
			log: l, groups: []*group{r.group}, lookedAt: lookedAt,
		}
	}
}

// questions returns one request per partition leader, containing that leader's most urgent lookups.
func (all pendingLookups) questions() questions {
	list := slices.SortedFunc(maps.Values(all), func(a, b *pendingLookup) int {
		return cmp.Or(cmp.Compare(a.lookedAt, b.lookedAt), cmp.Compare(a.Guess, b.Guess), a.Compare(b.Partition))
	})
	asked := make(questions)
	for _, e := range list {
		if q := asked.of(e.log.leader); len(q.Lookups) < MaxLookups {
			q.Lookups = append(q.Lookups, e.Lookup)
		}
	}
	return asked
}

// lookUp runs the given timestamp lookups. A failed lookup is scheduled again in the next polling round.
func (t *Tracker) lookUp(ctx context.Context, all pendingLookups) {
	t.ask(ctx, all.questions(), func(a *response) {
		if a.err != nil {
			return
		}
		for i := range a.Found {
			f := &a.Found[i]
			if e := all[t.logs[f.Partition]]; e != nil && e.Offset <= f.Offset && f.Offset <= e.End {
				for _, g := range e.groups {
					t.wake(g)
				}
				e.done(f, a.at)
			}
		}
	})
}

func (e *pendingLookup) done(f *Found, now int64) {
	if e.LogEnd {
		if f.LogEnd != nil {
			e.log.logEnd = mark{e.round, *f.LogEnd}
		}
		return
	}
	at := span{f.Earliest, f.Earliest + (f.Latest-f.Earliest)/2, f.Latest}
	if e.groups == nil {
		if e.log.checked(e.seen, at, f); !f.Unfinished {
			e.log.checkedAt = now
		}
	}
	for _, g := range e.groups {
		i, exists := g.search(e.Partition)
		if !exists || g.readStates[i].log != e.log || g.readStates[i].first < e.Offset {
			continue // the offset was deleted or reset during the lookup
		}
		r := &g.readStates[i]
		hasAdvanced := r.first > e.Offset
		r.skipTo(f.Offset)
		old := r.stamp
		if r.stamp = nil; f.Offset < e.End {
			r.stamp = &stamp{at, f.Offset, f.Note, now, e.Stuck, f.Unfinished, f.Transaction, f.Batches, e.Batches}
			r.stamp.fallBackOn(old)
		}
		if e.Stuck && !f.Unfinished && !hasAdvanced {
			r.weigh(f)
		}
		r.refresh(g)
		g.discardMemo()
	}
}

// fallBackOn keeps the previous lookup's result if this lookup found nothing. Otherwise, whenever the broker is too
// busy to respond, a group that is hours behind would appear to lag by no more than the instance's uptime.
// For the same reason, an unfinished lookup does not disprove an open transaction.
func (s *stamp) fallBackOn(old *stamp) {
	if old == nil {
		return
	}
	isSameOffset := old.offset == s.offset
	if isSameOffset && s.unfinished && s.note == "" && old.note == OpenTransaction {
		s.span, s.note, s.transaction = old.span, old.note, old.transaction
	}
	// The same offset is blocked by the same transaction, even if its coordinator did not respond this time.
	if isSameOffset && s.note == OpenTransaction && s.transaction == nil {
		s.transaction = old.transaction
	}
	// A failed read does not show that a corrupt batch was replaced.
	if isSameOffset && s.batches == nil && old.isCorrupt() {
		s.batches = old.batches
	}
	if !s.known() && s.note == "" && old.known() {
		s.span, s.offset = old.span, old.offset
	}
}

// checked updates the log's clock skew from the timestamp of its newest message. It also uses the log's size in bytes
// to update the log's capacity, which is the number of messages that fit within retention.bytes.
func (l *log) checked(seen, stamped span, f *Found) {
	if stamped.known() {
		l.skew, l.hasSkew = span{seen.earliest - stamped.latest, seen.likely - stamped.likely, seen.latest - stamped.earliest}, true
		if l.skew.earliest <= inFlight && l.skew.latest >= -inFlight {
			l.skew = span{}
		}
	}
	// retention.bytes also counts the remote segments, whose size no request reports. The local messages stand in for those.
	start := l.start
	if f.LocalStart != nil {
		start = *f.LocalStart
	}
	if messages := l.ends.last().end - start; f.Bytes > 0 && messages > 0 && (f.LocalStart != nil || !l.retention.Tiered) {
		l.capacity = int64(min(1<<62, float64(l.retention.Bytes)/float64(f.Bytes)*float64(messages)))
	}
}
