package inflight

import (
	"cmp"
	"context"
	"time"

	"github.com/kraftside/kraftside/internal/platform/fault"
)

// HedgeAfter is how long a broker may take to respond to a small request before another broker is asked too.
const HedgeAfter = 3 * time.Second

// Hedge sends a request that any broker can serve. While an attempt is running, it starts the next one after each period of
// patience. It returns the first success, or the first error once no attempt is running.
func Hedge[T any](ctx context.Context, patience time.Duration, attempts ...func(context.Context) (T, error)) (T, error) {
	type result struct {
		value  T
		err    error
		panics fault.Relay
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan *result, len(attempts))
	send := func(request func(context.Context) (T, error)) {
		r := new(result)
		defer func() { results <- r }()
		defer r.panics.Recover()
		r.value, r.err = request(ctx)
	}
	running := 0
	// startNext returns a channel that is closed when the following attempt is due, or nil if there is none.
	startNext := func() <-chan struct{} {
		go send(attempts[0])
		if running, attempts = running+1, attempts[1:]; len(attempts) == 0 {
			return nil
		}
		waited, stop := WithTimeout(ctx, patience)
		context.AfterFunc(waited, stop)
		return waited.Done()
	}
	var failure error
	for overdue := startNext(); ; {
		select {
		case <-overdue:
			overdue = startNext()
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
