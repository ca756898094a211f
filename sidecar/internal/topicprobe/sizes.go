// Package topicprobe measures topics when a user lists them: the sizes of their logs, and the write rates that a one-shot query has had
// no time to learn. Results are cached and requests are limited, so that repeated listings cannot load a broker.
package topicprobe

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/connection/backpressure"
	"github.com/kraftside/kraftside/internal/connection/inflight"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/process/fault"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/lag/logends"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// window is how long results are cached, and the period of the limits.
	window         = time.Minute
	requestTimeout = 5 * time.Second

	// These limit the sizes that are read in one window: requests and partitions per broker, and partitions per process.
	maxSizeRequests      = 10
	maxSizesPerBroker    = 10_000
	maxSizesOfAllBrokers = 100_000
)

var (
	errTooManySizes = errors.New("the limit on measured partitions was reached; try fewer topics in a minute")
)

// Sizer reads the sizes of the logs on the leaders that this process is responsible for. It is safe for concurrent use.
type Sizer struct {
	// NewReader returns the reader of a broker.
	NewReader func(kafka.NodeID) logends.Reader

	mu      sync.Mutex
	leaders map[kafka.NodeID]*leader
}

// leader holds the sizes that were read from one broker in the current window.
type leader struct {
	reader logends.Reader
	// turn holds a value while the fields below are in use, which includes a request.
	turn     chan struct{}
	sizes    map[replica]int64 // -1 if the broker did not report it
	requests int
	err      error // ends the requests of the window
}

// replica has the topic ID, so that a re-created topic is measured again.
type replica struct {
	lag.Partition
	id kafka.TopicID
}

// Sizes returns the sizes of some topics, which must be sorted by name. If ctx ends first, the reads continue for the next caller.
func (s *Sizer) Sizes(ctx context.Context, v *pipeline.View, topics []image.Topic) api.LeaderSizes {
	led := make(map[kafka.NodeID][]replica)
	for _, t := range topics {
		for number, p := range t.Partitions() {
			if p.Leader != kafka.NoNode && (v.Scope == pipeline.All || p.Leader == v.NodeID) {
				led[p.Leader] = append(led[p.Leader], replica{lag.Partition{Topic: t.Name(), Number: number}, t.ID()})
			}
		}
	}
	limit := maxSizesPerBroker
	if v.Scope == pipeline.All {
		limit = min(limit, maxSizesOfAllBrokers/max(1, v.Image.Cluster().NumBrokers()))
	}
	type result struct {
		sizes  api.LeaderSizes
		panics fault.Relay
	}
	results := make(chan *result, len(led))
	for id, replicas := range led {
		go func() {
			r := new(result)
			defer func() { results <- r }()
			defer r.panics.Recover()
			r.sizes = s.leader(id).measure(ctx, replicas, limit)
		}()
	}
	all := make(api.LeaderSizes)
	for range led {
		select {
		case r := <-results:
			r.panics.Repanic()
			all.Add(r.sizes)
		case <-ctx.Done():
			return all
		}
	}
	return all
}

func (s *Sizer) leader(id kafka.NodeID) *leader {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leaders == nil {
		s.leaders = make(map[kafka.NodeID]*leader)
	}
	if s.leaders[id] == nil {
		s.leaders[id] = &leader{reader: s.NewReader(id), turn: make(chan struct{}, 1)}
	}
	return s.leaders[id]
}

func (l *leader) measure(ctx context.Context, replicas []replica, limit int) api.LeaderSizes {
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return nil
	}
	if l.sizes == nil {
		l.sizes = make(map[replica]int64)
		time.AfterFunc(window, l.reset)
	}
	var missing []replica
	for _, r := range replicas {
		if _, isCached := l.sizes[r]; !isCached && len(l.sizes)+len(missing) < limit {
			missing = append(missing, r)
		}
	}
	if len(missing) > 0 && l.err == nil && l.requests < maxSizeRequests {
		l.read(context.WithoutCancel(ctx), missing) // a canceled request would close its connection
	}
	all := make(api.LeaderSizes)
	for _, r := range replicas {
		sum := all[r.Topic]
		switch size, isCached := l.sizes[r]; {
		case isCached && size >= 0:
			sum.Bytes += size
			sum.Partitions++
		case l.err != nil:
			sum.Problem = l.err.Error()
		case !isCached:
			sum.Problem = errTooManySizes.Error()
		}
		all[r.Topic] = sum
	}
	return all
}

func (l *leader) read(ctx context.Context, replicas []replica) {
	ctx, cancel := inflight.WithTimeout(backpressure.Optional(ctx), requestTimeout)
	defer cancel()
	partitions := make([]lag.Partition, len(replicas))
	for i, r := range replicas {
		partitions[i] = r.Partition
	}
	var sizes map[lag.Partition]int64
	sizes, l.err = l.reader.Sizes(ctx, partitions)
	l.requests++
	for _, r := range replicas {
		size, isReported := sizes[r.Partition]
		if !isReported {
			size = -1
		}
		l.sizes[r] = size
	}
}

func (l *leader) reset() {
	l.turn <- struct{}{}
	l.sizes, l.requests, l.err = nil, 0, nil
	<-l.turn
}
