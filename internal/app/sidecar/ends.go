package sidecar

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// ends holds the readers that get log end offsets from the local disk or from brokers, rather than from other sidecars.
type ends struct {
	disk         *logends.Dir // nil if brokers are queried instead
	shares       logends.Shares
	transactions logends.Transactions

	mu      sync.Mutex
	leaders map[kafka.NodeID]*logends.Leader
}

var errNoLag = errors.New("lag.source is none")

// queryWithTransactions implements lag.Source. It is queryLeader, plus the IDs of the transactions that block consumers.
func (s *Sidecar) queryWithTransactions(ctx context.Context, id kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
	a, err := s.queryLeader(ctx, id, q)
	if err == nil && s.clients.queries != nil {
		s.ends.transactions.Identify(ctx, a.Found, s.liveBrokers)
	}
	return a, err
}

func (s *Sidecar) liveBrokers() (brokers []kmsg.Requestor) {
	for b := range s.View().Image.Cluster().Brokers() {
		if !b.Fenced {
			brokers = append(brokers, s.queriedBroker(b.ID))
		}
	}
	return brokers
}

// queryLeader queries the log end offsets of the partitions that broker id leads. In sidecar
// mode it forwards the request to that broker's sidecar, so that each broker is queried by only one sidecar. If that
// sidecar is unreachable, it falls back to the local disk or the broker, so that lag stays available.
func (s *Sidecar) queryLeader(ctx context.Context, id kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
	if s.lag == nil {
		return nil, errNoLag
	}
	if s.isOurs(id) {
		return s.leader(id).Answer(ctx, q)
	}
	a, peerErr := s.server.handler.AskPeer(ctx, id, q)
	switch {
	case peerErr == nil:
		return a, nil
	case s.ends.disk != nil:
		return s.queryReplicas(ctx, q, peerErr)
	}
	a, err := s.leader(id).Answer(ctx, q)
	if err != nil {
		return nil, refusal.Also(err, peerErr)
	}
	return a, nil
}

// peerPatience is how long a peer's question waits for the local broker. It is below the peer's timeout.
const peerPatience = 1500 * time.Millisecond

// answerPeer is the lag.Source that serves other sidecars. They query the broker themselves if this sidecar fails or times out,
// which would multiply the requests to a broker in trouble. It therefore responds in time, and reports the broker's failure as a
// problem of each partition. It fails if it cannot connect, because the other sidecars may still reach the broker.
func (s *Sidecar) answerPeer(ctx context.Context, id kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
	if s.lag == nil || s.ends.disk != nil {
		return s.queryLeader(ctx, id, q)
	}
	ctx, cancel := context.WithTimeout(ctx, peerPatience)
	defer cancel()
	a, err := s.leader(id).Answer(ctx, q)
	if err == nil || !backpressure.HasReachedBroker(err) {
		return a, err
	}
	a.Ends = nil
	for _, p := range q.Ends {
		a.Ends = append(a.Ends, lag.End{Partition: p, Problem: err.Error()})
	}
	return a, nil
}

// isOurs reports whether this sidecar is responsible for a broker, either because it is the local broker or because
// this sidecar covers the whole cluster.
func (s *Sidecar) isOurs(id kafka.NodeID) bool { return s.scope == pipeline.All || id == s.node }

// queryReplicas is the fallback for a log end offset query when the partition leader's sidecar is unreachable. It reads
// the local broker's disk for the partitions that have an in-sync replica on the local broker.
func (s *Sidecar) queryReplicas(ctx context.Context, q *lag.Question, peerErr error) (*lag.Answer, error) {
	var state image.Partition
	topics := s.View().Image.Topics()
	lacks := func(p lag.Partition) bool {
		topic, ok := topics.ByName(p.Topic)
		return !ok || !topic.Partition(p.Number, &state) || !slices.Contains(state.Isr, s.node)
	}
	a, err := s.leader(s.node).Answer(ctx, q.Without(lacks))
	for _, p := range q.Ends {
		if lacks(p) {
			a.Ends = append(a.Ends, lag.End{Partition: p, Problem: peerErr.Error()})
		}
	}
	return a, err
}

// leader returns the table of offsets of a broker. Lag tracking must be enabled.
func (s *Sidecar) leader(id kafka.NodeID) *logends.Leader {
	e := &s.ends
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.leaders[id] == nil {
		sidecars := 1
		if !s.isOurs(id) {
			sidecars = s.View().Image.Cluster().NumBrokers()
		}
		interval := s.config.Lag.Interval
		if s.isOneShot() {
			interval = lookLagInterval
		}
		e.leaders[id] = logends.NewLeader(s.newEndsReader(id), interval, sidecars)
	}
	return e.leaders[id]
}

func (s *Sidecar) recentReader(id kafka.NodeID) logends.Reader { return s.leader(id).Recent() }

func (s *Sidecar) directReader(id kafka.NodeID) logends.Reader { return s.leader(id).Direct() }

// newEndsReader returns a reader for the offsets of the partitions that a broker leads.
func (s *Sidecar) newEndsReader(id kafka.NodeID) logends.Reader {
	if s.ends.disk != nil {
		return s.ends.disk
	}
	broker := logends.NewBroker(id, s.queriedBroker(id))
	if s.config.Lag.FetchBatchHeaders {
		return broker.WithBatchHeaders()
	}
	return broker
}
