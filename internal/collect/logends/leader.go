// Package logends reads a broker's log end offsets and message timestamps, either from its disks or over the Kafka
// protocol. Reads are rate limited regardless of the number of callers.
package logends

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"github.com/kraftside/kraftside/internal/collect/lag"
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
	// Newest returns the timestamp of each log's newest message, or NoMessage.
	Newest(context.Context, []lag.Partition) map[lag.Partition]int64
	// LogEnds returns log end offsets, also of a follower, at the cost of one request.
	LogEnds(context.Context, []lag.Partition) map[lag.Partition]Offset
	// look runs lookups and also returns their cost, in requests.
	look(context.Context, []lag.Lookup) (found []lag.Found, cost int)
}

// Leader holds the table of offsets of the partitions that one broker leads, and serves all queries about them. It is safe for
// concurrent use.
type Leader struct {
	reader Reader
	fresh  time.Duration

	mu                 sync.Mutex // guards the table: see table.go
	rows               map[lag.Partition]*row
	endsAt, startsAt   time.Time
	askedAt, watchedAt time.Time // the last Question about end offsets, and the last call of Watch
	err                error
	reading            *reading // nil unless a read is under way, or has yet to be applied

	roundTrips atomic.Int64 // the time of lookupRoundTrips requests, going by the last one that succeeded

	looking *semaphore.Weighted // guards the fields below
	budget  *rate.Limiter
	retries map[lag.Partition]retry
}

// NewLeader returns a Leader that reads log end offsets on demand, at most about once per interval. sidecars is the
// number of sidecars that may have a Leader for this broker. The rate limit on timestamp lookups is divided among them.
func NewLeader(r Reader, interval time.Duration, sidecars int) *Leader {
	budget := rate.NewLimiter(lookupRate/rate.Limit(max(sidecars, 1)), lookupBurst)
	// A caller that polls once per interval arrives slightly early half of the time.
	return &Leader{
		reader: r, fresh: interval * 9 / 10, rows: make(map[lag.Partition]*row),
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
