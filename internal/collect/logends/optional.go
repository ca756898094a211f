package logends

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
)

const (
	// bytesPerCost is the size of a response that the lookup budget counts as one more request.
	bytesPerCost = 64 << 10
	// lateDetailPause is how long a detail that depends on the broker's disks is not requested after a late response.
	lateDetailPause = 30 * time.Minute
)

var errTooCostly = errors.New("an earlier response was large or late")

// load is what one request has demanded of a broker.
type load struct {
	bytes int // of the response, or 0 if there was none
	// isLate is set if the response was late, or had not arrived by then.
	isLate bool
}

// cost returns the load in the unit of the lookup budget.
func (l load) cost() int { return 1 + l.bytes/bytesPerCost }

// askFor sends a request for a detail that a lookup can do without. The response is nil after a failure.
func askFor[R kmsg.Response](ctx context.Context, b *Broker, req kmsg.Request) (resp R, l load) {
	ctx, clock := inflight.StartClock(ctx)
	raw, err := b.broker.Request(ctx, req)
	l.isLate = clock.Elapsed() >= backpressure.Late
	if err != nil {
		return resp, l
	}
	l.bytes = len(raw.AppendTo(nil))
	resp, _ = raw.(R) // another type is as useless as a failure
	return resp, l
}
