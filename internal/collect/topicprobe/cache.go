package topicprobe

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

const maxCachedTopics = 5

var (
	errTooManyTopics = errors.New("the limit on sampled topics was reached; try again in a minute")
	errTooSlow       = errors.New("a broker has not responded yet; try again")
)

// cache holds one result per topic for a window, and limits the topics in it. The zero value is ready, and safe for concurrent use.
type cache[V any] struct {
	mu      sync.Mutex
	began   time.Time
	results map[kafka.TopicID]*cached[V]
}

// cached is a result, which is valid once done is closed.
type cached[V any] struct {
	done   chan struct{}
	result V
	panics fault.Relay
}

// get returns the result of a topic's first compute in the window. That runs in the background, and continues for the next caller if
// ctx ends first.
func (c *cache[V]) get(ctx context.Context, id kafka.TopicID, compute func(context.Context) V) (result V, err error) {
	entry := c.start(ctx, id, compute)
	if entry == nil {
		return result, errTooManyTopics
	}
	select {
	case <-entry.done:
		entry.panics.Repanic()
		return entry.result, nil
	case <-ctx.Done():
		return result, errTooSlow
	}
}

// start returns nil if the window has no room for the topic.
func (c *cache[V]) start(ctx context.Context, id kafka.TopicID, compute func(context.Context) V) *cached[V] {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.began) >= window {
		c.began, c.results = time.Now(), make(map[kafka.TopicID]*cached[V])
	}
	if c.results[id] != nil || len(c.results) == maxCachedTopics {
		return c.results[id]
	}
	entry := &cached[V]{done: make(chan struct{})}
	c.results[id] = entry
	go func() {
		defer close(entry.done)
		defer entry.panics.Recover()
		// A canceled request would close its connection.
		ctx, cancel := inflight.WithTimeout(backpressure.Optional(context.WithoutCancel(ctx)), requestTimeout)
		defer cancel()
		entry.result = compute(ctx)
	}()
	return entry
}
