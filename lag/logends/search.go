package logends

import (
	"context"
	"math"

	"github.com/kraftside/kraftside/lag"
)

// A broker tells the first offset from a timestamp on, and we want the timestamp of an offset. So we
// search: in growing steps away from a guess until the timestamp lies between two answers, and then by
// halves. A good guess takes three requests, and one that is off by a week takes thirty.
const (
	firstStep = 500 // milliseconds
	exactTo   = 250
	maxSteps  = 50
	unbounded = math.MaxInt64
)

// search is that for one timestamp, which is between from and until.
type search struct {
	lag.Lookup
	from, until int64 // -1 and unbounded at first
	step        int64
	failed      bool
}

func newSearch(l lag.Lookup) *search {
	l.Guess = min(max(l.Guess, 0), unbounded/2) // negative timestamps ask for other things
	return &search{Lookup: l, from: -1, until: unbounded, step: firstStep}
}

// over is also true for messages without a timestamp, which are before 0.
func (s *search) over() bool {
	return s.failed || s.from >= 0 && s.until-s.from <= exactTo || s.until == 0
}

// next is the timestamp to ask for.
func (s *search) next() int64 {
	switch {
	case s.from < 0 && s.until == unbounded:
		return s.Guess
	case s.from < 0:
		return max(0, s.until-s.step)
	case s.until == unbounded:
		return s.from + min(s.step, unbounded-s.from)
	}
	return s.from + (s.until-s.from)/2
}

// take takes the first record from next on; its offset is -1 if there is none.
func (s *search) take(o Offset, timestamp int64) {
	switch asked := s.next(); {
	case o.Err != nil:
		s.failed = true
	case o.Offset == s.Offset:
		s.from, s.until = timestamp, timestamp
	case o.Offset < 0 || o.Offset > s.Offset:
		s.until = asked
	default:
		s.from = min(max(asked, timestamp), s.until)
	}
	s.step = min(s.step, unbounded/4) * 4
}

// look implements Reader. Each request has a step of all searches.
func (b *Broker) look(ctx context.Context, lookups []lag.Lookup) (found []lag.Found, cost int) {
	searches := make(map[lag.Partition]*search, len(lookups))
	for _, l := range lookups {
		searches[l.Partition] = newSearch(l)
	}
	for ; cost < maxSteps; cost++ {
		more, err := b.step(ctx, lookups, searches)
		if err != nil {
			return results(lookups, searches, false), cost + 1
		}
		if !more {
			break
		}
	}
	found = results(lookups, searches, true)
	cost += b.findOpen(ctx, lookups, found) + b.findMarkers(ctx, lookups, found) + b.findSizes(ctx, lookups, found)
	if ctx.Err() != nil {
		return results(lookups, searches, false), cost
	}
	return found, cost
}

func (b *Broker) step(ctx context.Context, lookups []lag.Lookup, searches map[lag.Partition]*search) (more bool, err error) {
	req := newListOffsets(readUncommitted)
	for i := range lookups {
		if s := searches[lookups[i].Partition]; !s.over() {
			addTo(req, s.Partition, s.next())
		}
	}
	return len(req.Topics) > 0, b.list(ctx, req, func(p lag.Partition, o Offset, timestamp int64) {
		if s := searches[p]; s != nil {
			s.take(o, timestamp)
		}
	})
}

// results has one for each lookup. If the time did not suffice, they say how far the searches came, and the
// next ones begin there.
func results(lookups []lag.Lookup, searches map[lag.Partition]*search, whole bool) []lag.Found {
	found := make([]lag.Found, len(lookups))
	for i := range lookups {
		s := searches[lookups[i].Partition]
		found[i] = lag.Found{Partition: s.Partition, Offset: s.Offset, Unfinished: !whole}
		if !s.failed && s.from > 0 && s.until < unbounded {
			found[i].Earliest, found[i].Latest = s.from, s.until
		}
	}
	return found
}
