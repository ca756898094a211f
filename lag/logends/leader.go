// Package logends reads where the logs of a broker end, and when a message in them was written: from
// its disk or by asking it, and at a limited rate, however many ask.
package logends

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/kraftside/kraftside/lag"
)

// Offset is one of a partition, or why it is not known.
type Offset struct {
	Offset int64
	At     time.Time // when it was so
	Err    error
}

// Reader reads the logs of one broker: a Broker or a Dir. Its methods may be called from any goroutine.
// Lists of partitions are sorted, and answers may lack some of them.
type Reader interface {
	// Ends are high watermarks, and Starts the first offsets that are not deleted.
	Ends(context.Context, []lag.Partition) (map[lag.Partition]Offset, error)
	Starts(context.Context, []lag.Partition) (map[lag.Partition]Offset, error)
	// look also returns what it has cost, in requests.
	look(context.Context, []lag.Lookup) (found []lag.Found, cost int)
}

const (
	// startsEvery is how often the starts of logs are read. Retention moves them every 5 minutes.
	startsEvery = 10 * time.Second
	// wantedFor is how long a partition is read after somebody last asked for it.
	wantedFor = time.Minute
	// Lookups may cost so many requests a second, and so many at once after a quiet time.
	lookupRate  = 10
	lookupBurst = 100
	// lookupTimeout ends lookups before a peer that waits for them gives up.
	lookupTimeout = 1500 * time.Millisecond
	readTimeout   = 5 * time.Second
)

// Leader answers for the partitions that one broker leads. All who ask share what it reads. Its methods
// may be called from any goroutine.
type Leader struct {
	reader Reader
	fresh  time.Duration

	mu               sync.Mutex
	wanted           map[lag.Partition]time.Time
	ends, starts     map[lag.Partition]Offset
	endsAt, startsAt time.Time
	err              error

	looking sync.Mutex
	budget  *rate.Limiter
}

// NewLeader returns one that reads end offsets once in an interval, if somebody asks. sidecars is how many
// may have one for this broker: they share the rate of lookups.
func NewLeader(r Reader, interval time.Duration, sidecars int) *Leader {
	budget := rate.NewLimiter(lookupRate/rate.Limit(max(sidecars, 1)), lookupBurst)
	// Who asks once in each interval is a little early half of the time.
	return &Leader{reader: r, fresh: interval * 9 / 10, wanted: make(map[lag.Partition]time.Time), budget: budget}
}

// Answer leaves out the ends of partitions that nobody had asked for when they were last read, and lookups
// beyond the rate. The question must name only partitions that exist.
func (l *Leader) Answer(ctx context.Context, q *lag.Question) (a *lag.Answer, err error) {
	a = new(lag.Answer)
	if len(q.Ends) > 0 {
		a.Ends, err = l.tell(ctx, q.Ends)
	}
	if len(q.Lookups) > 0 {
		a.Found = l.look(ctx, q.Lookups)
	}
	return a, err
}

func (l *Leader) tell(ctx context.Context, partitions []lag.Partition) ([]lag.End, error) {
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
			list = append(list, lag.End{Partition: p, Start: l.starts[p].Offset, End: end.Offset, Age: now.Sub(end.At).Milliseconds()})
		}
	}
	return list, l.err
}

func (l *Leader) read(ctx context.Context, now time.Time) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	maps.DeleteFunc(l.wanted, func(_ lag.Partition, at time.Time) bool { return now.Sub(at) > wantedFor+l.fresh })
	wanted := slices.SortedFunc(maps.Keys(l.wanted), lag.Partition.Compare)
	if now.Sub(l.startsAt) >= startsEvery {
		l.startsAt = now
		if starts, err := l.reader.Starts(ctx, wanted); err == nil { // else the old ones do, and Ends tells why
			l.starts = starts
		}
	}
	l.endsAt = now
	if l.ends, l.err = l.reader.Ends(ctx, wanted); l.err != nil {
		l.endsAt = time.Now() // or all who have waited for a broker that hangs would try it in turn
	}
}

// look pays afterwards: a search that is broken off is of no use.
func (l *Leader) look(ctx context.Context, lookups []lag.Lookup) []lag.Found {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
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
	l.budget.ReserveN(time.Now(), cost)
	return found
}
