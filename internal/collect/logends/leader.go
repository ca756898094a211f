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

	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/inflight"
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
	// Sizes returns the bytes of the local logs. It reads no segment.
	Sizes(context.Context, []lag.Partition) (map[lag.Partition]int64, error)
	// logEnds returns log end offsets, at the cost of one request.
	logEnds(context.Context, []lag.Partition) map[lag.Partition]Offset
	// look runs lookups and also returns their cost, in requests.
	look(context.Context, []lag.Lookup) (found []lag.Found, cost int)
}

const (
	// startsEvery is how often log start offsets are read. Retention advances them every 5 minutes.
	startsEvery = 10 * time.Second
	// wantedFor is how long a partition continues to be polled after it was last requested.
	wantedFor   = time.Minute
	readTimeout = 5 * time.Second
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
	reading          *reading // nil unless a read is under way, or has yet to be applied

	roundTrips atomic.Int64 // the time of lookupRoundTrips requests, going by the last one that succeeded

	looking *semaphore.Weighted // guards the fields below
	budget  *rate.Limiter
	retries map[lag.Partition]retry
}

// reading is one read of the end offsets. Its results are valid once done is closed.
type reading struct {
	done   chan struct{}
	panics fault.Relay

	starts, ends map[lag.Partition]Offset // starts is nil if they were not read
	at           time.Time                // from when the results count as fresh
	err          error
}

// NewLeader returns a Leader that reads log end offsets on demand, at most about once per interval. sidecars is the
// number of sidecars that may have a Leader for this broker. The rate limit on timestamp lookups is divided among them.
func NewLeader(r Reader, interval time.Duration, sidecars int) *Leader {
	budget := rate.NewLimiter(lookupRate/rate.Limit(max(sidecars, 1)), lookupBurst)
	// A caller that polls once per interval arrives slightly early half of the time.
	return &Leader{
		reader: r, fresh: interval * 9 / 10, wanted: make(map[lag.Partition]time.Time),
		looking: semaphore.NewWeighted(1), budget: budget, retries: make(map[lag.Partition]retry),
	}
}

// Answer responds to q, which must name only existing partitions. The response omits timestamp lookups that exceed the
// rate limit. It also omits the end offsets of partitions that were first requested after the broker was last read.
// If ctx ends before the broker responds, the response has the previous end offsets, and the read continues.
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
	if r := l.want(ctx, partitions); r != nil {
		select {
		case <-r.done:
		case <-ctx.Done():
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.applyReading()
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

// want adds partitions to those that are read, and starts a read if one is due. It returns the read that is under way, or nil.
func (l *Leader) want(ctx context.Context, partitions []lag.Partition) *reading {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.applyReading()
	now := time.Now()
	for _, p := range partitions {
		if _, known := l.wanted[p]; !known {
			l.startsAt = time.Time{}
		}
		l.wanted[p] = now
	}
	if l.reading != nil || now.Sub(l.endsAt) < l.fresh {
		return l.reading
	}
	maps.DeleteFunc(l.wanted, func(_ lag.Partition, at time.Time) bool { return now.Sub(at) > wantedFor+l.fresh })
	wanted := slices.Collect(maps.Keys(l.wanted))
	sorting.Func(wanted, lag.Partition.Compare)
	withStarts := now.Sub(l.startsAt) >= startsEvery
	if withStarts {
		l.startsAt = now
	}
	l.reading = &reading{done: make(chan struct{}), at: now}
	// All callers share the result, and a canceled request would close its connection.
	go l.read(context.WithoutCancel(ctx), l.reading, wanted, withStarts)
	return l.reading
}

func (l *Leader) read(ctx context.Context, r *reading, partitions []lag.Partition, withStarts bool) {
	defer close(r.done)
	defer r.panics.Recover()
	// A response renews the timeout, because rests space out a slow broker's reads so far that each includes the start offsets.
	limited, cancel := inflight.WithTimeout(ctx, readTimeout)
	defer cancel()
	if withStarts {
		if starts, err := l.reader.Starts(limited, partitions); err == nil { // otherwise keep the old values; Ends reports the error
			r.starts = starts
			limited, cancel = inflight.WithTimeout(ctx, readTimeout)
			defer cancel()
		}
	}
	sent := time.Now()
	r.ends, r.err = l.reader.Ends(limited, partitions)
	if r.err != nil {
		r.at = time.Now() // otherwise the next caller would retry a hung broker immediately
		return
	}
	l.roundTrips.Store(int64(lookupRoundTrips * time.Since(sent)))
}

// applyReading takes over the results of a read that has ended. The caller must hold l.mu.
func (l *Leader) applyReading() {
	r := l.reading
	if r == nil {
		return
	}
	select {
	case <-r.done:
	default:
		return
	}
	l.reading = nil
	r.panics.Repanic()
	l.ends, l.endsAt, l.err = r.ends, r.at, r.err
	if r.starts != nil {
		l.starts = r.starts
	}
}
