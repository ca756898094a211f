package admin

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"
)

// lane bounds the requests that are being answered. Each has a place, and may take the
// memory of an answer twice. decoding is for their bytes.
type lane struct{ places, decoding *semaphore.Weighted }

func newLane(places int) lane {
	return lane{semaphore.NewWeighted(int64(places)), semaphore.NewWeighted(maxRequestBytes)}
}

// laneOf keeps requests that wait for a broker out of the way of all others.
func (s *Server) laneOf(key int16) lane {
	if key == kmsg.ListOffsets.Int16() {
		return s.relayed
	}
	return s.direct
}

// take waits for a place, and for room for a request of so many bytes, which
// takes a hundred times as much once it is decoded, if it means harm. leave gives
// both back, once.
func (l lane) take(ctx context.Context, size int) (leave func(), err error) {
	if err := l.places.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	if err := l.decoding.Acquire(ctx, int64(size)); err != nil {
		l.places.Release(1)
		return nil, err
	}
	return sync.OnceFunc(func() {
		l.decoding.Release(int64(size))
		l.places.Release(1)
	}), nil
}
