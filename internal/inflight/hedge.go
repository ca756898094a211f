package inflight

import (
	"cmp"
	"context"
	"time"

	"github.com/kraftside/kraftside/internal/fault"
)

// Hedge sends a request that any broker can serve. If first has not returned after patience, it also calls second, and returns the
// first success, or else the first error.
func Hedge[T any](ctx context.Context, patience time.Duration, first, second func(context.Context) (T, error)) (T, error) {
	type result struct {
		value  T
		err    error
		panics fault.Relay
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan *result, 2)
	send := func(request func(context.Context) (T, error)) {
		r := new(result)
		defer func() { results <- r }()
		defer r.panics.Recover()
		r.value, r.err = request(ctx)
	}
	go send(first)
	waited, stop := WithTimeout(ctx, patience)
	defer stop()
	var failure error
	for running, overdue := 1, waited.Done(); ; {
		select {
		case <-overdue:
			running, overdue = running+1, nil
			go send(second)
		case r := <-results:
			if r.panics.Repanic(); r.err == nil {
				return r.value, nil
			}
			if running, failure = running-1, cmp.Or(failure, r.err); running == 0 {
				return r.value, failure
			}
		}
	}
}
