package web

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kraftside/kraftside/kafka"
)

// timeoutMemory is how long a timeout says something about a peer.
const timeoutMemory = time.Minute

// timeouts remembers the peers whose last request timed out. It is safe for concurrent use.
type timeouts struct {
	at sync.Map // kafka.NodeID to time.Time
}

// record notes the result of a request to a broker's sidecar.
func (t *timeouts) record(broker kafka.NodeID, err error) {
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, errSilent):
		t.at.Store(broker, time.Now())
	case !errors.Is(err, context.Canceled):
		t.at.Delete(broker)
	}
}

// isUnresponsive reports whether the last request to a broker's sidecar timed out, within timeoutMemory.
func (t *timeouts) isUnresponsive(broker kafka.NodeID) bool {
	at, found := t.at.Load(broker)
	return found && time.Since(at.(time.Time)) < timeoutMemory
}

// probe updates c.timeouts with the result of a request that depends on nothing but the peer's process.
func (c *client) probe(p peer) {
	ctx, cancel := context.WithTimeout(context.Background(), c.Timeout)
	defer cancel()
	c.request(ctx, p, "/healthz", nil, nil)
}
