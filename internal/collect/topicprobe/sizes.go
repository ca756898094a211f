// Package topicprobe measures topics when a user lists them: the sizes of their logs, their producers, and the write rates that a
// one-shot query has had no time to learn. Results are cached and requests are limited, so that repeated listings cannot load a broker.
//
// Sizes are read only for a request with measure=true. Each sidecar measures its own broker, and returns the result with its
// subscriptions.
package topicprobe

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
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
	id     kafka.NodeID
	reader logends.Reader
	// turn holds a value while the fields below are in use, which includes a request.
	turn     chan struct{}
	sizes    map[replica]int64 // -1 if the broker did not report it
	newest   map[replica]int64 // 0 if it is unknown
	requests int
	err      error // ends the requests of the window
	// offsetReadings counts the window's readings of start and end offsets. It needs no turn.
	offsetReadings atomic.Int32
}

// replica has the topic ID, so that a re-created topic is measured again.
type replica struct {
	lag.Partition
	id kafka.TopicID
}

// size is the size of a replica in bytes, or -1 with the problem that explains that, if it is known.
type size struct {
	lag.Partition
	bytes   int64
	problem string
	broker  kafka.NodeID // that has measured it
}

// Sizes returns the sizes of some topics, which must be sorted by name. If ctx ends first, the reads continue for the next caller.
func (s *Sizer) Sizes(ctx context.Context, v *pipeline.View, topics []image.Topic) api.LeaderSizes {
	all := make(api.LeaderSizes)
	for _, one := range s.measure(ctx, v, byLeader(topics), (*leader).measure) {
		sum := all[one.Topic]
		sum.Problem = cmp.Or(sum.Problem, one.problem)
		if one.bytes >= 0 {
			sum.Bytes += one.bytes
			sum.Partitions++
		}
		all[one.Topic] = sum
	}
	return all
}

func byLeader(topics []image.Topic) map[kafka.NodeID][]replica {
	led := make(map[kafka.NodeID][]replica)
	for _, t := range topics {
		for number, p := range t.Partitions() {
			led[p.Leader] = append(led[p.Leader], replica{lag.Partition{Topic: t.Name(), Number: number}, t.ID()})
		}
	}
	return led
}

// dropOtherLeaders keeps the leaders that this process is responsible for.
func dropOtherLeaders(v *pipeline.View, led map[kafka.NodeID][]replica) {
	maps.DeleteFunc(led, func(id kafka.NodeID, _ []replica) bool {
		return id == kafka.NoNode || v.Scope != pipeline.All && id != v.NodeID
	})
}

// PartitionSizes is like Sizes, for distinct partitions.
func (s *Sizer) PartitionSizes(ctx context.Context, v *pipeline.View, partitions []lag.Partition) (_ map[lag.Partition]int64, problem string) {
	led := make(map[kafka.NodeID][]replica)
	var p image.Partition
	for _, name := range partitions {
		if t, exists := v.Image.Topics().ByName(name.Topic); exists && t.Partition(name.Number, &p) {
			led[p.Leader] = append(led[p.Leader], replica{name, t.ID()})
		}
	}
	all := make(map[lag.Partition]int64)
	for _, one := range s.measure(ctx, v, led, (*leader).measure) {
		problem = cmp.Or(problem, one.problem)
		if one.bytes >= 0 {
			all[one.Partition] = one.bytes
		}
	}
	return all, problem
}

// BrokerSizes returns the total size of the replicas on each running broker that this process is responsible for.
func (s *Sizer) BrokerSizes(ctx context.Context, v *pipeline.View) map[kafka.NodeID]*api.TopicSize {
	held := make(map[kafka.NodeID][]replica)
	for _, t := range v.Image.Topics().Sorted() {
		for number, p := range t.Partitions() {
			for _, id := range p.Replicas {
				if len(held[id]) <= maxSizesPerBroker { // one more than the limit shows that the sum is a bound
					held[id] = append(held[id], replica{lag.Partition{Topic: t.Name(), Number: number}, t.ID()})
				}
			}
		}
	}
	maps.DeleteFunc(held, func(id kafka.NodeID, _ []replica) bool {
		b, exists := v.Image.Cluster().Broker(id)
		return !exists || b.Fenced
	})
	all := make(map[kafka.NodeID]*api.TopicSize)
	for _, one := range s.measure(ctx, v, held, (*leader).measure) {
		sum := cmp.Or(all[one.broker], new(api.TopicSize))
		all[one.broker] = sum
		if one.bytes < 0 {
			sum.IsBound, sum.Problem = true, cmp.Or(sum.Problem, one.problem, "some replicas were not reported")
		} else {
			sum.Bytes = new(one.bytes + *cmp.Or(sum.Bytes, new(int64)))
		}
	}
	return all
}

// A measurement returns its results for some of a leader's replicas, of which it reads at most limit.
type measurement[T any] func(l *leader, ctx context.Context, replicas []replica, limit int) []T

// measure skips the leaders that this process is not responsible for.
func (s *Sizer) measure[T any](ctx context.Context, v *pipeline.View, led map[kafka.NodeID][]replica, take measurement[T]) (all []T) {
	dropOtherLeaders(v, led)
	limit := maxSizesPerBroker
	if v.Scope == pipeline.All {
		limit = min(limit, maxSizesOfAllBrokers/max(1, v.Image.Cluster().NumBrokers()))
	}
	type result struct {
		values []T
		panics fault.Relay
	}
	results := make(chan *result, len(led))
	for id, replicas := range led {
		go func() {
			r := new(result)
			defer func() { results <- r }()
			defer r.panics.Recover()
			r.values = take(s.leader(id), ctx, replicas, limit)
		}()
	}
	for range led {
		select {
		case r := <-results:
			r.panics.Repanic()
			all = append(all, r.values...)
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
		s.leaders[id] = &leader{id: id, reader: s.NewReader(id), turn: make(chan struct{}, 1)}
	}
	return s.leaders[id]
}

// takeTurn reports whether the caller has the turn, which it must then give back. It begins a window if there is none.
func (l *leader) takeTurn(ctx context.Context) bool {
	select {
	case l.turn <- struct{}{}:
	case <-ctx.Done():
		return false
	}
	if l.sizes == nil {
		l.sizes, l.newest = make(map[replica]int64), make(map[replica]int64)
		time.AfterFunc(window, l.reset)
	}
	return true
}

func (l *leader) measure(ctx context.Context, replicas []replica, limit int) []size {
	if !l.takeTurn(ctx) {
		return nil
	}
	defer func() { <-l.turn }()
	var missing []replica
	for _, r := range replicas {
		if _, isCached := l.sizes[r]; !isCached && len(l.sizes)+len(missing) < limit {
			missing = append(missing, r)
		}
	}
	if len(missing) > 0 && l.err == nil && l.requests < maxSizeRequests {
		l.read(context.WithoutCancel(ctx), missing) // a canceled request would close its connection
	}
	all := make([]size, len(replicas))
	for i, r := range replicas {
		all[i] = size{Partition: r.Partition, bytes: -1, broker: l.id}
		switch bytes, isCached := l.sizes[r]; {
		case isCached && bytes >= 0:
			all[i].bytes = bytes
		case l.err != nil:
			all[i].problem = l.err.Error()
		case !isCached:
			all[i].problem = errTooManySizes.Error()
		}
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
		bytes, isReported := sizes[r.Partition]
		if !isReported {
			bytes = -1
		}
		l.sizes[r] = bytes
	}
}

func (l *leader) reset() {
	l.turn <- struct{}{}
	l.sizes, l.newest, l.requests, l.err = nil, nil, 0, nil
	l.offsetReadings.Store(0)
	<-l.turn
}
