package logends

import (
	"cmp"
	"context"
	"math"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/requests/inflight"
)

// These constants tune the search for a message's timestamp. ListOffsets maps a timestamp to the first offset at or
// after that timestamp, but a lookup needs the inverse mapping. The search moves away from a guess in exponentially
// growing steps until two responses bracket the timestamp, and then bisects. A good guess takes three requests, and a
// guess that is off by a week takes thirty.
const (
	firstStep   = 500 // milliseconds
	exactTo     = 250
	maxRequests = 75
	// A step sends wideStep requests together if each takes longer than longRoundTrip, which halves the number of steps.
	wideStep      = 3
	longRoundTrip = 100 * time.Millisecond
	unbounded     = math.MaxInt64
)

// search holds the state of a search for one message's timestamp. The from and until fields bound the timestamp.
type search struct {
	lag.Lookup
	from, until int64 // initially -1 and unbounded
	step        int64
	failed      bool
}

func newSearch(l lag.Lookup) *search {
	l.Guess = min(max(l.Guess, 0), unbounded/2) // negative timestamps are sentinels
	return &search{Lookup: l, from: -1, until: unbounded, step: firstStep}
}

// over reports whether the search has finished. The search also finishes if the message has no timestamp, because such
// a message sorts before timestamp 0.
func (s *search) over() bool {
	return s.failed || s.from >= 0 && s.until-s.from <= exactTo || s.until == 0
}

// probe returns the ith of the n timestamps to query in the next step.
func (s *search) probe(i, n int) int64 {
	step := min(s.step, unbounded>>(2*i)) << (2 * i)
	switch {
	case s.from < 0 && s.until == unbounded:
		return s.Guess
	case s.from < 0:
		return max(0, s.until-step)
	case s.until == unbounded:
		return s.from + min(step, unbounded-s.from)
	}
	return s.from + (s.until-s.from)/int64(n+1)*int64(i+1)
}

// take narrows the search, given the offset and timestamp of the first record at or after the time that was asked for.
// The offset is -1 if there is no such record.
func (s *search) take(asked int64, o Offset, timestamp int64) {
	switch {
	case s.over():
	case o.Err != nil:
		s.failed = true
	case o.Offset == s.Offset:
		s.from, s.until = timestamp, timestamp
	case o.Offset < 0 || o.Offset > s.Offset:
		s.until = max(min(s.until, asked), s.from)
	default:
		s.from = min(max(s.from, asked, timestamp), s.until)
	}
	s.step = min(s.step, unbounded/4) * 4
}

// look implements Reader by running timestamp lookups with ListOffsets. Each request advances every search. Searches that are
// interrupted resume in the next call.
func (b *Broker) look(ctx context.Context, lookups []lag.Lookup) (found []lag.Found, cost int) {
	b.looking.Lock()
	defer b.looking.Unlock()
	lookups = b.limitInspections(lookups)
	searches := make(map[lag.Partition]*search, len(lookups))
	for _, l := range lookups {
		if s := b.interrupted[l.Partition]; s != nil && s.Offset == l.Offset && !s.failed {
			searches[l.Partition] = s
		} else {
			searches[l.Partition] = newSearch(l)
		}
	}
	b.interrupted = searches
	for width, first := 1, time.Duration(0); cost < maxRequests; {
		began := time.Now()
		sent, err := b.step(ctx, lookups, searches, width)
		if cost += sent; err != nil {
			return results(lookups, searches, false), cost
		}
		if sent == 0 {
			break
		}
		// A broker handles a connection's requests in order, so more of them only help if the network is what is slow.
		if took := time.Since(began); cost == 1 && took > longRoundTrip {
			first, width = took, wideStep
		} else if took > 2*first {
			width = 1
		}
	}
	found = results(lookups, searches, true)
	cost += b.findOpen(ctx, lookups, found) + b.findMarkers(ctx, lookups, found)
	cost += b.findSpread(ctx, lookups, found) + b.findSizes(ctx, lookups, found) + b.findBatches(ctx, lookups, found)
	if ctx.Err() != nil {
		return results(lookups, searches, false), cost
	}
	b.interrupted = nil
	return found, cost
}

// step sends width requests together, unless all searches are over, and returns the number of requests.
func (b *Broker) step(ctx context.Context, lookups []lag.Lookup, searches map[lag.Partition]*search, width int) (sent int, err error) {
	var requests inflight.Set[int]
	for ; sent < width; sent++ {
		req, asked := newListOffsets(readUncommitted), make(map[lag.Partition]int64)
		for i := range lookups {
			if s := searches[lookups[i].Partition]; !s.over() {
				asked[s.Partition] = s.probe(sent, width)
				addTo(req, s.Partition, asked[s.Partition])
			}
		}
		if len(asked) == 0 {
			break
		}
		requests.Start(sent, func() func() {
			var updates []func()
			failure := b.list(ctx, req, func(p lag.Partition, o Offset, timestamp int64) {
				if at, wasAsked := asked[p]; wasAsked {
					updates = append(updates, func() { searches[p].take(at, o, timestamp) })
				}
			})
			return func() {
				err = cmp.Or(err, failure)
				for _, update := range updates {
					update()
				}
			}
		})
	}
	requests.Finish()
	return sent, err
}

// results returns one result per lookup. whole is false if the searches ran out of time. The results then hold the
// timestamp bounds found so far.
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
