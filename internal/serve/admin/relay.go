package admin

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

// These constants limit the combined ListOffsets load that clients may put on one broker. One unit of cost is a lookup
// of one partition's log end offset, which the broker has in memory. kafka_exporter sends one request per partition, so
// the cost of a request must be low.
const (
	costPerSecond = 20_000
	maxCost       = 5_000 // for the partitions of one request
	requestCost   = 20
	searchCost    = 100
	diskCost      = 10
)

const (
	// relayWait is how long a client request may wait in the queue, and relayTimeout is how long the broker then has to
	// respond.
	relayWait    = 20 * time.Second
	relayTimeout = 5 * time.Second
	// Backoff bounds for a broker that did not respond; see pause.Backoff.
	minBackoff = 300 * time.Millisecond
	maxBackoff = 10 * time.Second
	// deniedFor is how long to stop querying a broker about a topic that the sidecar may not describe. The broker logs
	// a line for every denial.
	deniedFor = time.Minute
)

// relay forwards ListOffsets to one broker. To protect the broker from clients, it sends one request at a time and
// limits the size and rate of requests. It is safe for concurrent use.
type relay struct {
	*Server
	id     kafka.NodeID
	budget *rate.Limiter

	turn         *semaphore.Weighted // guards the fields below
	failures     int
	backoffUntil time.Time
	denied       map[string]bool
	deniedUntil  time.Time
}

func (s *Server) relay(id kafka.NodeID) *relay {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.relays[id] == nil {
		s.relays[id] = &relay{
			Server: s, id: id, budget: rate.NewLimiter(costPerSecond, requestCost+maxCost),
			turn: semaphore.NewWeighted(1),
		}
	}
	return s.relays[id]
}

// answer fills in the results of the given lookups from ListOffsets request q. A large request is split into several
// requests to the broker, so that other clients are not starved.
func (r *relay) answer(ctx context.Context, q *kmsg.ListOffsetsRequest, left []*lookup) {
	for len(left) > 0 {
		n, err := r.answerSome(ctx, q, left)
		if err != nil {
			break
		}
		left = left[n:]
	}
	for _, l := range left {
		l.response.ErrorCode = codeRequestTimedOut
	}
}

// answerSome fills in the results of as many leading lookups in all as fit in one broker request, and returns how many
// it filled in. It fails if ctx is done while it is waiting for its turn to query the broker.
func (r *relay) answerSome(ctx context.Context, q *kmsg.ListOffsetsRequest, all []*lookup) (n int, err error) {
	cost := 0
	for ; n < len(all) && cost+r.cost(all[n]) <= maxCost; n++ {
		cost += r.cost(all[n])
	}
	if err := r.turn.Acquire(ctx, 1); err != nil {
		return 0, err
	}
	defer r.turn.Release(1)
	if err := r.budget.WaitN(ctx, requestCost+cost); err != nil {
		return 0, err
	}
	r.queryBroker(ctx, q, all[:n])
	if r.hasDisk() {
		r.queryDisk(ctx, q, all[:n])
	}
	return n, nil
}

func (r *relay) cost(l *lookup) int {
	switch {
	case l.searches():
		return searchCost
	case r.hasDisk():
		return diskCost
	}
	return 1
}

// queryBroker forwards ListOffsets lookups to the broker. Lookups for which the broker returns no result get
// LEADER_NOT_AVAILABLE, which clients retry.
func (r *relay) queryBroker(ctx context.Context, q *kmsg.ListOffsetsRequest, some []*lookup) {
	if now := time.Now(); now.After(r.deniedUntil) {
		r.denied, r.deniedUntil = map[string]bool{}, now.Add(deniedFor)
	}
	req := &kmsg.ListOffsetsRequest{
		ReplicaID: q.ReplicaID, IsolationLevel: q.IsolationLevel, TimeoutMillis: int32(relayTimeout.Milliseconds() / 2),
	}
	asked := make(map[lag.Partition]*lookup, len(some))
	for _, l := range some {
		if r.denied[l.Topic] {
			l.response.ErrorCode = codeTopicAuthorizationFailed
			continue
		}
		l.response.ErrorCode, asked[l.Partition] = codeLeaderNotAvailable, l
		l.addTo(req)
	}
	for _, t := range r.send(ctx, req) {
		for _, p := range t.Partitions {
			if l := asked[lag.Partition{Topic: t.Topic, Number: p.Partition}]; l != nil {
				*l.response = p
			}
			if p.ErrorCode == codeTopicAuthorizationFailed && !r.denied[t.Topic] {
				r.denied[t.Topic] = true
				r.warn("the broker denied ListOffsets; grant kraftside's principal DESCRIBE on the topic",
					"topic", t.Topic)
			}
		}
	}
}

// addTo adds the lookup to req. It drops the client's tagged fields, whose size is unbounded.
func (l *lookup) addTo(req *kmsg.ListOffsetsRequest) {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != l.Topic {
		req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: l.Topic})
	}
	t := &req.Topics[len(req.Topics)-1]
	t.Partitions = append(t.Partitions, kmsg.ListOffsetsRequestTopicPartition{
		Partition: l.Number, CurrentLeaderEpoch: l.request.CurrentLeaderEpoch, Timestamp: l.request.Timestamp,
	})
}

// send sends a ListOffsets request to the broker and returns the topics in the response. It returns nil if the broker
// cannot be queried now or the request fails.
func (r *relay) send(ctx context.Context, req *kmsg.ListOffsetsRequest) []kmsg.ListOffsetsResponseTopic {
	if r.o.Broker == nil || len(req.Topics) == 0 || time.Now().Before(r.backoffUntil) {
		return nil
	}
	// Canceling a request would close the connection, which is shared.
	ctx, cancel := inflight.WithTimeout(context.WithoutCancel(ctx), relayTimeout)
	defer cancel()
	resp, err := req.RequestWith(ctx, r.o.Broker(r.id))
	if err != nil {
		r.failures++
		r.backoffUntil = time.Now().Add(pause.Backoff(r.failures, minBackoff, maxBackoff, rand.Float64))
		r.warn("the broker did not respond to ListOffsets", "error", err)
		return nil
	}
	r.failures = 0
	return resp.Topics
}

// warn logs a problem with the broker. It is silent if the broker's disk is readable, because the sidecar is then
// expected to run without credentials.
func (r *relay) warn(message string, fields ...any) {
	if !r.hasDisk() {
		r.warnLimited(message, append(fields, "broker", r.id)...)
	}
}
