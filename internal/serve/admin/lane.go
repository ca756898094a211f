package admin

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"
)

// lane limits the in-flight requests for one class of APIs. The slots semaphore limits the number of requests, each of
// which may use twice as much memory as its response occupies. The decoding semaphore limits the total size of the
// requests, in bytes.
type lane struct{ slots, decoding *semaphore.Weighted }

func newLane(slots int) lane {
	return lane{semaphore.NewWeighted(int64(slots)), semaphore.NewWeighted(maxRequestBytes)}
}

// laneOf returns the lane that limits in-flight requests for the given API key. Requests that wait for a broker have
// their own lane, so they cannot block other requests.
func (s *Server) laneOf(key int16) lane {
	if key == kmsg.ListOffsets.Int16() {
		return s.relayed
	}
	return s.direct
}

// take waits for a request slot and for size bytes of the decoding budget. The budget is needed because a malicious
// request can grow a hundredfold when it is decoded. release frees the slot and the bytes, and is idempotent.
func (l lane) take(ctx context.Context, size int) (release func(), err error) {
	if err := l.slots.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	if err := l.decoding.Acquire(ctx, int64(size)); err != nil {
		l.slots.Release(1)
		return nil, err
	}
	return sync.OnceFunc(func() {
		l.decoding.Release(int64(size))
		l.slots.Release(1)
	}), nil
}
