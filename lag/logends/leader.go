// Package logends reads a broker's log end offsets and message timestamps, either from its disks or over the Kafka
// protocol. Reads are rate limited regardless of the number of callers.
package logends

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/kraftside/kraftside/internal/inflight"
	"github.com/kraftside/kraftside/lag"
)

// Offset holds either an offset in a partition or the reason that the offset is unknown.
type Offset struct {
	Offset int64
	At     time.Time // when the offset was sampled
	Err    error
}

// Reader reads the logs of one broker. Broker and Dir implement it, and are safe for concurrent use. Partition lists
// must be sorted, and results may omit some of the partitions.
type Reader interface {
	// Ends returns high watermarks, and Starts returns log start offsets.
	Ends(context.Context, []lag.Partition) (map[lag.Partition]Offset, error)
	Starts(context.Context, []lag.Partition) (map[lag.Partition]Offset, error)
	// look runs lookups and also returns their cost, in requests.
	look(context.Context, []lag.Lookup) (found []lag.Found, cost int)
}

const (
	// startsEvery is how often log start offsets are read. Retention advances them every 5 minutes.
	startsEvery = 10 * time.Second
	// wantedFor is how long a partition continues to be polled after it was last requested.
	wantedFor = time.Minute
	// The rate limit for lookups, in requests per second, and the burst size.
	lookupRate  = 10
	lookupBurst = 100
	// lookupTimeout ends lookups before the peer that is waiting for them times out.
	lookupTimeout = 1500 * time.Millisecond
	// A search takes about lookupRoundTrips consecutive requests, so a distant broker gets up to maxLookupTimeout.
	// Otherwise no search would ever finish.
	lookupRoundTrips = 30
	maxLookupTimeout = 10 * time.Second
	readTimeout      = 5 * time.Second
)

// Leader serves queries about the partitions that one broker leads. All callers share its cached results. It is safe
// for concurrent use.
type Leader struct {
	reader Reader
	fresh  time.Duration

	mu               sync.Mutex
	wanted           map[lag.Partition]time.Time
	ends, starts     map[lag.Partition]Offset
	endsAt, startsAt time.Time
	err              error

	roundTrips atomic.Int64 // the time of lookupRoundTrips requests, going by the last one that succeeded

	looking sync.Mutex
	budget  *rate.Limiter
}

// NewLeader returns a Leader that reads log end offsets on demand, at most about once per interval. sidecars is the
// number of sidecars that may have a Leader for this broker. The rate limit on timestamp lookups is divided among them.
func NewLeader(r Reader, interval time.Duration, sidecars int) *Leader {
	budget := rate.NewLimiter(lookupRate/rate.Limit(max(sidecars, 1)), lookupBurst)
	// A caller that polls once per interval arrives slightly early half of the time.
	return &Leader{reader: r, fresh: interval * 9 / 10, wanted: make(map[lag.Partition]time.Time), budget: budget}
}

// Answer responds to q, which must name only existing partitions. The response omits timestamp lookups that exceed the
// rate limit. It also omits the end offsets of partitions that were first requested after the broker was last read.
func (l *Leader) Answer(ctx context.Context, q *lag.Question) (a *lag.Answer, err error) {
	a = new(lag.Answer)
	if len(q.Ends) > 0 {
		a.Ends, err = l.endOffsets(ctx, q.Ends)
	}
	if len(q.Lookups) > 0 {
		a.Found = l.look(ctx, q.Lookups)
	}
	return a, err
}

func (l *Leader) endOffsets(ctx context.Context, partitions []lag.Partition) ([]lag.End, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	for _, p := range partitions {
		if _, known := l.wanted[p]; !known {
			l.startsAt = time.Time{}
		}
		l.wanted[p] = now
	}
	if now.Sub(l.endsAt) >= l.fresh {
		l.read(ctx, now)
	}
	list, now := make([]lag.End, 0, len(partitions)), time.Now()
	for _, p := range partitions {
		switch end, read := l.ends[p]; {
		case end.Err != nil:
			list = append(list, lag.End{Partition: p, Problem: end.Err.Error()})
		case read:
			list = append(list, lag.End{
				Partition: p, Start: l.starts[p].Offset, End: end.Offset, Age: now.Sub(end.At).Milliseconds(),
			})
		}
	}
	return list, l.err
}

func (l *Leader) read(ctx context.Context, now time.Time) {
	ctx, cancel := inflight.WithTimeout(ctx, readTimeout)
	defer cancel()
	maps.DeleteFunc(l.wanted, func(_ lag.Partition, at time.Time) bool { return now.Sub(at) > wantedFor+l.fresh })
	wanted := slices.SortedFunc(maps.Keys(l.wanted), lag.Partition.Compare)
	if now.Sub(l.startsAt) >= startsEvery {
		l.startsAt = now
		if starts, err := l.reader.Starts(ctx, wanted); err == nil { // otherwise keep the old values; Ends reports the error
			l.starts = starts
		}
	}
	l.endsAt = now
	sent := time.Now()
	if l.ends, l.err = l.reader.Ends(ctx, wanted); l.err != nil {
		l.endsAt = time.Now() // otherwise every caller queued behind a hung broker would retry in turn
		return
	}
	l.roundTrips.Store(int64(lookupRoundTrips * time.Since(sent)))
}

// look runs the timestamp lookups and returns their results. It charges the rate limiter only afterward, because
// the length of a search is not known in advance.
func (l *Leader) look(ctx context.Context, lookups []lag.Lookup) []lag.Found {
	ctx, cancel := inflight.WithTimeout(ctx, min(max(lookupTimeout, time.Duration(l.roundTrips.Load())), maxLookupTimeout))
	defer cancel()
	l.looking.Lock()
	defer l.looking.Unlock()
	if l.budget.Tokens() < 1 || ctx.Err() != nil {
		return nil
	}
	lookups = slices.Clone(lookups[:min(len(lookups), lag.MaxLookups)])
	slices.SortFunc(lookups, func(a, b lag.Lookup) int { return a.Compare(b.Partition) })
	lookups = slices.CompactFunc(lookups, func(a, b lag.Lookup) bool { return a.Partition == b.Partition })
	found, cost := l.reader.look(ctx, lookups)
	l.budget.ReserveN(time.Now(), min(cost, lookupBurst))
	return found
}
