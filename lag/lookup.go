package lag

import (
	"cmp"
	"context"
	"maps"
	"slices"
)

const (
	// exactEnough is how long a span may be without a lookup, or else a hundredth of the age.
	exactEnough = 3 * second
	// inFlight is how long a message may take from its producer to all replicas.
	inFlight = second
	// lookAgain is how often it is asked whether a transaction is still open, or what was not found.
	lookAgain = 30 * second
	// checkAgain is how often the skew and the size are found of a log in which a group is behind.
	checkAgain = 5 * minute
)

// stamp is what a lookup found at an offset.
type stamp struct {
	span       // by the clock of whoever set the timestamp
	offset     int64
	note       Note
	lookedAt   int64
	stuck      bool // as asked
	unfinished bool
}

// corrected is the span by our clock. That the clock which is off today was so then is likely, and
// not sure.
func (s *stamp) corrected(skew span) span {
	return span{max(1, s.earliest+min(skew.earliest, 0)), s.likely + skew.likely, s.latest + max(skew.latest, 0)}
}

// errand is a lookup, and who waits for it. Without readings it is a check of the log.
type errand struct {
	Lookup
	log      *log
	readings []reader
	lookedAt int64 // who has waited longest comes first
}

// reader is a reading with its group.
type reader struct {
	group *group
	*reading
}

// stuck reports whether something may keep the group at its offset.
func (r *reading) stuck(now int64) bool { return now-r.movedAt > tolerance }

// wantsLookup reports whether the log could tell more than is known. It is not asked about groups that
// keep up, which are nearly all.
func (r *reading) wantsLookup(now int64) bool {
	if r.first >= r.end || r.log.problem != "" {
		return false
	}
	if s := r.stamp; s != nil && s.offset == r.first {
		return s.unfinished || r.stuck(now) && !s.stuck || now-s.lookedAt >= lookAgain && (s.note == OpenTransaction || !s.known())
	}
	age := now - r.seen.likely
	vague := r.seen.latest-r.seen.earliest > max(exactEnough, age/100)
	return r.seen.earliest == 0 || age > tolerance && (vague || r.stuck(now))
}

// newest is when the newest message was seen to come; false if that is too vague to set a clock by.
func (l *log) newest() (span, bool) {
	at := l.ends.when(l.ends.last().end - 1)
	return at, at.latest-at.earliest <= 2*tolerance
}

func (l *log) wantsCheck(now int64) bool {
	if now-l.checkedAt < checkAgain || l.problem != "" || l.ends.last().end <= l.start {
		return false
	}
	_, seen := l.newest()
	return seen
}

// errands are asked at once, so there is one for a log at most.
type errands map[*log]*errand

// wishes are the errands of a round. Checks come first, because timestamps are read by what they find.
type wishes struct{ checks, lookups errands }

// add notes what a reading wants to know.
func (w wishes) add(r reader) {
	l, now := r.log, r.group.at
	wants := r.wantsLookup(now)
	if wants {
		w.lookups.addLookup(r, now)
	}
	if (wants || r.state > KeepsUp) && l.wantsCheck(now) {
		at, _ := l.newest()
		w.checks[l] = &errand{log: l, Lookup: Lookup{
			Partition: l.Partition, Offset: r.end - 1, End: r.end, Guess: at.likely - l.skew.likely, Size: l.retention.Bytes >= 0,
		}}
	}
}

func (all errands) addLookup(r reader, now int64) {
	l, lookedAt := r.log, int64(0)
	if r.stamp != nil {
		lookedAt = r.stamp.lookedAt
	}
	switch e := all[l]; {
	case e != nil && e.Offset == r.first:
		e.readings, e.Stuck = append(e.readings, r), e.Stuck || r.stuck(now)
	case e == nil || lookedAt < e.lookedAt:
		at, _ := r.written()
		all[l] = &errand{Lookup{Partition: l.Partition, Offset: r.first, End: r.end, Guess: at.likely - l.skew.likely, Stuck: r.stuck(now)}, l, []reader{r}, lookedAt}
	}
}

// questions are the most urgent errands for each leader.
func (all errands) questions() questions {
	list := slices.SortedFunc(maps.Values(all), func(a, b *errand) int {
		return cmp.Or(cmp.Compare(a.lookedAt, b.lookedAt), cmp.Compare(a.Guess, b.Guess))
	})
	asked := make(questions)
	for _, e := range list {
		if q := asked.of(e.log.leader); len(q.Lookups) < MaxLookups {
			q.Lookups = append(q.Lookups, e.Lookup)
		}
	}
	return asked
}

// lookUp runs the errands. One that fails is wanted again in the next round.
func (t *Tracker) lookUp(ctx context.Context, all errands) {
	t.ask(ctx, all.questions(), func(_ *Question, a *Answer, err error) {
		if err != nil {
			return
		}
		for i := range a.Found {
			f := &a.Found[i]
			if e := all[t.logs[f.Partition]]; e != nil && e.Offset <= f.Offset && f.Offset <= e.End {
				e.done(f, t.now())
			}
		}
	})
}

func (e *errand) done(f *Found, now int64) {
	at := span{f.Earliest, f.Earliest + (f.Latest-f.Earliest)/2, f.Latest}
	if e.readings == nil {
		if e.log.checked(at, f.Bytes); !f.Unfinished {
			e.log.checkedAt = now
		}
	}
	for _, r := range e.readings {
		r.skipTo(f.Offset)
		old := r.stamp
		if r.stamp = nil; f.Offset < e.End {
			r.stamp = &stamp{at, f.Offset, f.Note, now, e.Stuck, f.Unfinished}
			r.stamp.fallBackOn(old)
		}
		r.settle(r.group)
	}
}

// fallBackOn takes what the lookup before found, if this one found nothing. Else a group that is hours
// behind would seem no older than the sidecar each time that its broker is too busy to answer.
func (s *stamp) fallBackOn(old *stamp) {
	if !s.known() && s.note == "" && old != nil && old.known() {
		s.span, s.offset = old.span, old.offset
	}
}

// checked takes the timestamp of the newest message and the size of the log.
func (l *log) checked(stamped span, bytes int64) {
	if seen, _ := l.newest(); stamped.known() {
		l.skew = span{seen.earliest - stamped.latest, seen.likely - stamped.likely, seen.latest - stamped.earliest}
		if l.skew.earliest <= inFlight && l.skew.latest >= -inFlight {
			l.skew = span{}
		}
	}
	if bytes > 0 {
		l.capacity = int64(min(1<<62, float64(l.retention.Bytes)/float64(bytes)*float64(l.ends.last().end-l.start)))
	}
}
