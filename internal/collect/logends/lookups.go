package logends

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
)

const (
	// The rate limit for lookups, in requests per second, and the burst size. A large response counts as several requests.
	lookupRate  = 10
	lookupBurst = 100
	// lookupTimeout ends lookups before the peer that is waiting for them times out.
	lookupTimeout = 1500 * time.Millisecond
	// A search takes about lookupRoundTrips consecutive requests, so a distant broker gets up to maxLookupTimeout.
	// Otherwise no search would ever finish.
	lookupRoundTrips = 30
	maxLookupTimeout = 10 * time.Second
	// An unfinished lookup is resumed once without a delay, because it may have run out of time through no fault of its own.
	// These constants bound the delay before further attempts.
	minLookupBackoff = 10 * time.Second
	maxLookupBackoff = time.Minute
)

// retry is the state of a partition whose last lookup was unfinished.
type retry struct {
	attempts  int
	notBefore time.Time
}

// look runs the timestamp lookups and returns their results. It charges the rate limiter only afterward, because
// the length of a search is not known in advance.
func (l *Leader) look(ctx context.Context, lookups []lag.Lookup) []lag.Found {
	timeout := min(max(lookupTimeout, time.Duration(l.roundTrips.Load())), maxLookupTimeout)
	ctx, cancel := inflight.WithTimeout(backpressure.Optional(ctx), timeout)
	defer cancel()
	// A peer that waited for another caller's slow lookups would time out, and then query the broker itself.
	if l.looking.Acquire(ctx, 1) != nil {
		return nil
	}
	defer l.looking.Release(1)
	now := time.Now()
	lookups = slices.Clone(lookups[:min(len(lookups), lag.MaxLookups)])
	lookups = slices.DeleteFunc(lookups, func(one lag.Lookup) bool { return now.Before(l.retries[one.Partition].notBefore) })
	if len(lookups) == 0 || l.budget.Tokens() < 1 || ctx.Err() != nil {
		return nil
	}
	sorting.Func(lookups, func(a, b lag.Lookup) int { return a.Compare(b.Partition) })
	lookups = slices.CompactFunc(lookups, func(a, b lag.Lookup) bool { return a.Partition == b.Partition })
	found, cost := l.run(ctx, lookups)
	for ; cost > 0; cost -= lookupBurst { // the limiter ignores a charge that exceeds its burst size
		l.budget.ReserveN(time.Now(), min(cost, lookupBurst))
	}
	if _, isBroker := l.reader.(*Broker); isBroker { // a lookup on disk is unfinished only after it has made progress
		l.scheduleRetries(found)
	}
	return found
}

// run passes each lookup to the reader's method for it, and also returns the cost in requests.
func (l *Leader) run(ctx context.Context, lookups []lag.Lookup) (found []lag.Found, cost int) {
	var messages []lag.Lookup
	var logs []lag.Partition
	for _, one := range lookups {
		if one.LogEnd {
			logs = append(logs, one.Partition)
		} else {
			messages = append(messages, one)
		}
	}
	if messages != nil {
		found, cost = l.reader.look(ctx, messages)
	}
	if logs == nil {
		return found, cost
	}
	ends := l.reader.LogEnds(ctx, logs)
	for _, one := range lookups {
		if !one.LogEnd {
			continue
		}
		f := lag.Found{Partition: one.Partition, Offset: one.Offset, Unfinished: true}
		if end, isRead := ends[one.Partition]; isRead && end.Err == nil && end.Offset >= 0 {
			f.LogEnd, f.Unfinished = &end.Offset, false
		}
		found = append(found, f)
	}
	return found, cost + 1
}

// scheduleRetries delays the next lookup in each partition whose lookups remain unfinished.
func (l *Leader) scheduleRetries(found []lag.Found) {
	now := time.Now()
	maps.DeleteFunc(l.retries, func(_ lag.Partition, r retry) bool { return now.Sub(r.notBefore) > maxLookupBackoff })
	for i := range found {
		p := found[i].Partition
		if !found[i].Unfinished {
			delete(l.retries, p)
			continue
		}
		r := retry{attempts: l.retries[p].attempts + 1, notBefore: now}
		if r.attempts > 1 {
			r.notBefore = now.Add(pause.Backoff(r.attempts-1, minLookupBackoff, maxLookupBackoff, rand.Float64))
		}
		l.retries[p] = r
	}
}
