package admin

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/lag"
)

// What all clients together may ask of one broker. The unit is the end of one partition, which
// the broker has in memory. kafka_exporter sends a request for each, so requests must be cheap.
const (
	costPerSecond = 20_000
	maxCost       = 5_000 // of the partitions of one request
	requestCost   = 20
	searchCost    = 100
	diskCost      = 10
)

const (
	// relayWait is how long a client's request may wait for its turns, and relayTimeout how long
	// the broker may take then.
	relayWait    = 20 * time.Second
	relayTimeout = 5 * time.Second
	// A broker that did not answer is left alone for a while, see pause.Backoff.
	minRest = 300 * time.Millisecond
	maxRest = 10 * time.Second
	// deniedFor is how long a broker is not asked for a topic that the sidecar may not describe.
	// It writes a line into its log for each denial.
	deniedFor = time.Minute
)

// relay passes ListOffsets on to one broker, so that no client can hurt it: one request at a
// time, of a bounded size and at a bounded rate. It may be used from any goroutine.
type relay struct {
	*Server
	id     kafka.NodeID
	budget *rate.Limiter

	turn        *semaphore.Weighted // guards what follows
	failures    int
	restUntil   time.Time
	denied      map[string]bool
	deniedUntil time.Time
}

func (s *Server) relay(id kafka.NodeID) *relay {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.relays[id] == nil {
		s.relays[id] = &relay{Server: s, id: id, budget: rate.NewLimiter(costPerSecond, requestCost+maxCost), turn: semaphore.NewWeighted(1)}
	}
	return s.relays[id]
}

// answer answers lookups of a request. Many take several turns, so that other clients get theirs.
func (r *relay) answer(ctx context.Context, q *kmsg.ListOffsetsRequest, left []*lookup) {
	for len(left) > 0 {
		n, err := r.answerSome(ctx, q, left)
		if err != nil {
			break
		}
		left = left[n:]
	}
	for _, l := range left {
		l.answer.ErrorCode = codeRequestTimedOut
	}
}

// answerSome answers the first n lookups. It fails if their turn does not come in time.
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
	r.askBroker(ctx, q, all[:n])
	if r.hasDisk() {
		r.askDisk(ctx, q, all[:n])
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

// askBroker leaves LEADER_NOT_AVAILABLE, after which clients try again, where it gets no answer.
func (r *relay) askBroker(ctx context.Context, q *kmsg.ListOffsetsRequest, some []*lookup) {
	if now := time.Now(); now.After(r.deniedUntil) {
		r.denied, r.deniedUntil = map[string]bool{}, now.Add(deniedFor)
	}
	req := &kmsg.ListOffsetsRequest{ReplicaID: q.ReplicaID, IsolationLevel: q.IsolationLevel, TimeoutMillis: int32(relayTimeout.Milliseconds() / 2)}
	asked := make(map[lag.Partition]*lookup, len(some))
	for _, l := range some {
		if r.denied[l.Topic] {
			l.answer.ErrorCode = codeTopicAuthorizationFailed
			continue
		}
		l.answer.ErrorCode, asked[l.Partition] = codeLeaderNotAvailable, l
		l.addTo(req)
	}
	for _, t := range r.send(ctx, req) {
		for _, p := range t.Partitions {
			if l := asked[lag.Partition{Topic: t.Topic, Number: p.Partition}]; l != nil {
				*l.answer = p
			}
			if p.ErrorCode == codeTopicAuthorizationFailed && !r.denied[t.Topic] {
				r.denied[t.Topic] = true
				r.warn("ListOffsets is refused; grant the sidecar's principal DESCRIBE on the topic", "topic", t.Topic)
			}
		}
	}
}

// addTo leaves out the tagged fields of the client, which may be of any size.
func (l *lookup) addTo(req *kmsg.ListOffsetsRequest) {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != l.Topic {
		req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: l.Topic})
	}
	t := &req.Topics[len(req.Topics)-1]
	t.Partitions = append(t.Partitions, kmsg.ListOffsetsRequestTopicPartition{
		Partition: l.Number, CurrentLeaderEpoch: l.asked.CurrentLeaderEpoch, Timestamp: l.asked.Timestamp,
	})
}

// send returns what the broker answers, if it may be asked and does.
func (r *relay) send(ctx context.Context, req *kmsg.ListOffsetsRequest) []kmsg.ListOffsetsResponseTopic {
	if r.o.Broker == nil || len(req.Topics) == 0 || time.Now().Before(r.restUntil) {
		return nil
	}
	// A request that is given up ends the connection, which others use as well.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), relayTimeout)
	defer cancel()
	resp, err := req.RequestWith(ctx, r.o.Broker(r.id))
	if err != nil {
		r.failures++
		r.restUntil = time.Now().Add(pause.Backoff(r.failures, minRest, maxRest, rand.Float64))
		r.warn("ListOffsets is not answered", "error", err)
		return nil
	}
	r.failures = 0
	return resp.Topics
}

// warn is silent beside a disk, where the sidecar is meant to do without a credential.
func (r *relay) warn(message string, fields ...any) {
	if !r.hasDisk() {
		r.complain(message, append(fields, "broker", r.id)...)
	}
}
