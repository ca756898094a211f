package offsetslog

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/replay/loadorder"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

// KafkaConfig configures a Kafka source.
type KafkaConfig struct {
	// Client is a client for the cluster's brokers, and may be shared. It must use kgo.RequestRetries(0), because the
	// source controls retries.
	Client *kgo.Client
	// Metadata receives the Metadata requests. If it is nil, Client sends each to another broker.
	Metadata kmsg.Requestor
	// ClusterID is the expected cluster ID. If empty, any cluster is accepted.
	ClusterID string
	// Follow selects the partitions to follow, given their replicas. It is called on Run's goroutine. If nil, all
	// partitions are followed.
	Follow func(partition int32, replicas []kafka.NodeID) bool
	// BytesPerSecond limits the combined read rate of the partitions that are catching up. Zero means
	// DefaultBytesPerSecond, and a negative value means no limit.
	BytesPerSecond int
	// Order says which partitions to load first, and may be nil. Its type is internal, and only for kraftside's own packages.
	Order *loadorder.Order
	// DeleteRetention returns the topic's last known delete.retention.ms. It is called on Run's goroutine. A nil
	// function or a result <= 0 means unknown.
	DeleteRetention func() time.Duration
	// Jitter returns a number in [0, 1) that is used to spread out retries. If nil, a random source is used.
	Jitter func() float64
}

const (
	// tailInterval is the minimum time between fetches from one broker, unless the last fetch made progress and more
	// data remains.
	tailInterval = 100 * time.Millisecond
	// busyInterval replaces tailInterval after a response of at least busyBytes. On such a busy log, every response
	// costs a synced store commit, so a few large responses are cheaper than many small ones.
	busyInterval = 250 * time.Millisecond
	busyBytes    = 64 << 10
	// commitsInterval replaces both once steadyResponses responses in a row have held only offset commits. Nothing waits
	// for a single commit, and on most clusters the cost of a request exceeds the cost of replaying its response.
	commitsInterval = time.Second
	steadyResponses = 10
	// maxWait is how long a broker may delay an empty fetch response.
	maxWait = 500 * time.Millisecond
	// delayedAfter is how long a request may be pending before its partitions are reported as delayed.
	delayedAfter = 5 * time.Second
	// maxBacklogPause is how long the rate limit may keep a loaded partition out of the fetches. Caught-up partitions can use up
	// the whole limit, and the others would then never learn their high watermarks, or advance.
	maxBacklogPause = 5 * time.Second
	// responseTimeout is how long a response may take, in addition to any such delay.
	responseTimeout = 10 * time.Second
)

// Kafka is a source that reads partitions from their leaders. It sends the same Fetch requests as a consumer (replica
// ID -1, READ_UNCOMMITTED), but uses no group or fetch session.
//
// To avoid overloading a broker, it sends each broker one request at a time and at most ten per second, and backs off
// on failures. Only a fetch that makes progress and leaves more data is followed up immediately, subject to the byte
// rate limit.
type Kafka struct {
	reader
	config     KafkaConfig
	partitions map[int32]*kafkaPartition
	brokers    map[kafka.NodeID]*broker
	metadata   metadata
	turn       int
	records    []byte // the batches that are being delivered

	// responses carries response handlers to Run's goroutine, which is the only one that accesses the fields above.
	responses chan func() error
	inFlight  int
	refresh   chan struct{}
}

// kafkaPartition is a __consumer_offsets partition that a Kafka source reads, together with its leader.
type kafkaPartition struct {
	partition
	leader      kafka.NodeID
	leaderEpoch kafka.Epoch
	// behind is true if records below the high watermark remained after the last response.
	behind bool
	// first is true after an unexpectedly empty response. The partition must then come first in the next request,
	// because only the first partition is guaranteed a batch. maxBytes is the partition's fetch size limit.
	first    bool
	maxBytes int32
	turn     int // sequence number of the last fetch; the lowest goes first
	// fetchedAt is when the last fetch was sent that returned the partition without an error, or zero.
	fetchedAt time.Time
}

// unreadSince returns from when the partition's records are missing if a request that was sent at the given time gets no response.
// That is much earlier if the process was suspended before it sent the request.
func (p *kafkaPartition) unreadSince(sent time.Time) time.Time {
	if !p.fetchedAt.IsZero() && sent.Sub(p.fetchedAt) > delayedAfter {
		return p.fetchedAt
	}
	return sent
}

// broker holds the request state for one partition leader.
type broker struct {
	id        kafka.NodeID
	pending   bool
	sent      time.Time
	notBefore time.Time
	failures  int
	// onlyCommits counts the consecutive responses that held offset commits and no other records.
	onlyCommits int
	// backlogFetched is when a fetch last included the loaded partitions that are behind.
	backlogFetched time.Time
}

// NewKafka returns a Kafka source. It sends no requests until Run is called.
func NewKafka(c KafkaConfig) *Kafka {
	if c.Metadata == nil {
		c.Metadata = backpressure.AnyBroker(c.Client)
	}
	if c.Jitter == nil {
		c.Jitter = rand.Float64
	}
	return &Kafka{
		deleteRetention: c.DeleteRetention, budget: newBudget(c.BytesPerSecond),
		config:     c,
		partitions: make(map[int32]*kafkaPartition),
		brokers:    make(map[kafka.NodeID]*broker),
		responses:  make(chan func() error),
		refresh:    make(chan struct{}, 1),
	}
}

// Refresh schedules a prompt refresh of partition leaders and replicas. Call it when, for example, an image shows a
// change to the __consumer_offsets partitions. It is safe to call from any goroutine.
func (k *Kafka) Refresh() {
	select {
	case k.refresh <- struct{}{}:
	default: // a refresh is already pending
	}
}

// Run fetches the partitions and delivers their batches to sink, until ctx is done or the sink fails. It must be called
// at most once.
func (k *Kafka) Run(ctx context.Context, sink Sink) error {
	ctx, cancel := context.WithCancel(ctx)
	defer k.drain()
	defer cancel()
	k.sink = sink
	for widened := k.config.Order.Widened(); ; {
		next, err := k.send(ctx)
		if err != nil {
			return err
		}
		timer := time.NewTimer(time.Until(next))
		select {
		case <-ctx.Done():
			err = ctx.Err()
		case act := <-k.responses:
			k.inFlight--
			if err = ctx.Err(); err == nil {
				err = act()
			}
		case <-k.refresh:
			k.metadata.refreshSoon()
		case <-widened:
			widened = nil
		case <-timer.C:
		}
		timer.Stop()
		if err != nil {
			return err
		}
	}
}

// drain waits for all in-flight requests to finish.
func (k *Kafka) drain() {
	for ; k.inFlight > 0; k.inFlight-- {
		<-k.responses
	}
}

// goRequest runs request on a new goroutine. The handler that request returns is run on Run's goroutine.
func (k *Kafka) goRequest(ctx context.Context, timeout time.Duration, request func(context.Context) func() error) {
	k.inFlight++
	go func() {
		ctx, cancel := inflight.WithTimeout(ctx, timeout)
		defer cancel()
		k.responses <- request(ctx)
	}()
}

// send sends all requests that are due, and returns the time at which the next request is due.
func (k *Kafka) send(ctx context.Context) (next time.Time, err error) {
	now := time.Now()
	next = k.sendMetadata(ctx, now)
	for _, b := range k.sortedBrokers() {
		if b.pending {
			if overdue := b.sent.Add(delayedAfter); overdue.After(now) {
				next = earlier(next, overdue)
			} else if err := k.reportDelay(b); err != nil {
				return next, err
			}
			continue
		}
		if b.notBefore.After(now) {
			next = earlier(next, b.notBefore)
			continue
		}
		due := k.sendTo(ctx, b, now)
		next = earlier(earlier(next, due), now.Add(delayedAfter))
	}
	return next, ctx.Err()
}

// reportDelay reports that a broker's partitions may lack recent commits, which must not be taken for a stall.
func (k *Kafka) reportDelay(b *broker) error {
	for _, p := range k.partitions {
		if p.leader == b.id && p.at.DelayedSince.IsZero() {
			p.at.DelayedSince = p.unreadSince(b.sent)
			if err := k.report(&p.partition); err != nil {
				return err
			}
		}
	}
	return nil
}

func (k *Kafka) sortedBrokers() []*broker {
	return slices.SortedFunc(maps.Values(k.brokers), func(a, b *broker) int { return cmp.Compare(a.id, b.id) })
}

// sendTo sends the next request to broker b if one is due, and returns the time at which to check again.
func (k *Kafka) sendTo(ctx context.Context, b *broker, now time.Time) (due time.Time) {
	due = now.Add(time.Hour)
	ready := make([]*kafkaPartition, 0, len(k.partitions))
	starting := false
	only, isRestricted := k.config.Order.Only(k.metadata.count)
	for _, p := range k.partitions {
		if p.leader != b.id || isRestricted && p.id != only {
			continue
		}
		if p.notBefore.After(now) {
			due = earlier(due, p.notBefore)
			continue
		}
		ready = append(ready, p)
		starting = starting || p.startDue
	}
	switch {
	case starting:
		k.list(ctx, b, slices.DeleteFunc(ready, func(p *kafkaPartition) bool { return !p.startDue }))
	case len(ready) > 0:
		return earlier(due, k.fetch(ctx, b, ready, due, now))
	}
	return due
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// markSent records that a request to the broker is in flight.
func (b *broker) markSent() { b.pending, b.sent = true, time.Now() }

// finishRequest records the completion of a request and schedules the broker's next one. If err is not nil, it is
// reported for all of the request's partitions.
func (k *Kafka) finishRequest(b *broker, resp kmsg.ThrottleResponse, err error, partitions []*kafkaPartition) error {
	b.pending = false
	b.notBefore = b.sent.Add(tailInterval)
	if err == nil {
		b.failures = 0
		throttle, _ := resp.Throttle()
		b.notBefore = later(b.notBefore, time.Now().Add(time.Duration(throttle)*time.Millisecond))
		return nil
	}
	b.failures++
	b.notBefore = later(b.notBefore, time.Now().Add(backoff(b.failures, k.config.Jitter)))
	k.metadata.refreshSoon() // the leader may have changed
	for _, p := range partitions {
		if !k.leads(b, p) {
			continue
		}
		problem := problemOf(b.id, err)
		problem.began = p.unreadSince(b.sent) // nothing was read while the request hung
		p.at.Problem = problem.after(p.at.Problem)
		if err := k.report(&p.partition); err != nil {
			return err
		}
	}
	return nil
}

// leads reports whether the source still reads partition p and broker b is still its leader. If not, b's response for p
// is obsolete.
func (k *Kafka) leads(b *broker, p *kafkaPartition) bool {
	return k.partitions[p.id] == p && p.leader == b.id
}

// failPartition handles a partition-level error.
func (k *Kafka) failPartition(p *kafkaPartition, node kafka.NodeID, err error) error {
	problem := problemOf(node, err)
	if problem.Kind == NoLeader {
		k.metadata.refreshSoon()
	}
	problem.began = p.unreadSince(time.Now())
	p.fail(problem, k.config.Jitter)
	return k.report(&p.partition)
}

var (
	errNoAnswer = errors.New("the response omits the partition")
	errNoBatch  = errors.New("no response contains a complete batch, even at the maximum fetch size")
)
