package sidecar

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/refusal"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/lag/logends"
	"github.com/kraftside/kraftside/pipeline"
)

// ends are where this sidecar reads end offsets itself.
type ends struct {
	disk    *logends.Dir // nil: brokers are asked
	shares  logends.Shares
	mu      sync.Mutex
	leaders map[kafka.NodeID]*logends.Leader
}

var errNoLag = errors.New("lag.source is none")

// askLeader is the lag.Source. Beside a broker it goes to the other sidecars, so that a broker is asked
// by one of them and not by all. Lag must not vanish with one of them, so it has a second way.
func (s *Sidecar) askLeader(ctx context.Context, id kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
	if s.lag == nil {
		return nil, errNoLag
	}
	if s.isOurs(id) {
		return s.leader(id).Answer(ctx, q)
	}
	a, away := s.server.handler.AskPeer(ctx, id, q)
	switch {
	case away == nil:
		return a, nil
	case s.ends.disk != nil:
		return s.askReplicas(ctx, q, away)
	}
	a, err := s.leader(id).Answer(ctx, q)
	if err != nil {
		return nil, refusal.Also(err, away)
	}
	return a, nil
}

// isOurs reports whether no other sidecar is there to speak for a broker.
func (s *Sidecar) isOurs(id kafka.NodeID) bool { return s.scope == pipeline.All || id == s.node }

// askReplicas answers from the neighbour's disk in the place of a leader's sidecar, for the partitions
// of which it has a replica in sync.
func (s *Sidecar) askReplicas(ctx context.Context, q *lag.Question, away error) (*lag.Answer, error) {
	var state image.Partition
	topics := s.View().Image.Topics()
	lacks := func(p lag.Partition) bool {
		topic, ok := topics.ByName(p.Topic)
		return !ok || !topic.Partition(p.Number, &state) || !slices.Contains(state.Isr, s.node)
	}
	a, err := s.leader(s.node).Answer(ctx, q.Without(lacks))
	for _, p := range q.Ends {
		if lacks(p) {
			a.Ends = append(a.Ends, lag.End{Partition: p, Problem: away.Error()})
		}
	}
	return a, err
}

func (s *Sidecar) leader(id kafka.NodeID) *logends.Leader {
	e := &s.ends
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.leaders[id] == nil {
		reader, sidecars := logends.Reader(e.disk), 1
		if e.disk == nil {
			reader = logends.NewBroker(id, s.clients.brokers.Broker(int(id)))
		}
		if !s.isOurs(id) {
			sidecars = s.View().Image.Cluster().NumBrokers()
		}
		e.leaders[id] = logends.NewLeader(reader, s.config.Lag.Interval, sidecars)
	}
	return e.leaders[id]
}
