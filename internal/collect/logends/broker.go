package logends

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// Broker is a Reader that queries a broker. It needs DESCRIBE on the topics, and fetches no messages unless
// WithBatchHeaders was called.
type Broker struct {
	id     kafka.NodeID
	broker kmsg.Requestor
	denied denials

	fetchesBatches bool

	looking     sync.Mutex
	interrupted map[lag.Partition]*search
	// hasAbandoned is true if the last lookups that described producers ran out of time while doing so.
	hasAbandoned bool
}

// NewBroker returns a Reader that sends its requests to broker.
func NewBroker(id kafka.NodeID, broker kmsg.Requestor) *Broker {
	return &Broker{id: id, broker: broker}
}

// These are the sentinel timestamps and isolation levels of a ListOffsets request.
const (
	latest   = -1
	earliest = -2
	// earliestLocal is the first offset that is on the broker's own disks (KIP-405).
	earliestLocal = -4

	readUncommitted = 0
	readCommitted   = 1
)

// maxPartitions is the maximum number of partitions per request.
const maxPartitions = 5000

// Ends implements Reader.
func (b *Broker) Ends(ctx context.Context, partitions []lag.Partition) (map[lag.Partition]Offset, error) {
	return b.offsets(ctx, partitions, latest, readUncommitted)
}

// Starts implements Reader.
func (b *Broker) Starts(ctx context.Context, partitions []lag.Partition) (map[lag.Partition]Offset, error) {
	return b.offsets(ctx, partitions, earliest, readUncommitted)
}

func (b *Broker) offsets(
	ctx context.Context, partitions []lag.Partition, which int64, isolation int8,
) (map[lag.Partition]Offset, error) {
	offsets := make(map[lag.Partition]Offset, len(partitions))
	for some := range slices.Chunk(partitions, maxPartitions) {
		req := newListOffsets(isolation)
		for _, p := range some {
			if err := b.denied.of(kmsg.ListOffsets, p.Topic); err != nil {
				offsets[p] = Offset{Err: err}
			} else {
				addTo(req, p, which)
			}
		}
		err := b.list(ctx, req, func(p lag.Partition, o Offset, _ int64) { offsets[p] = o })
		if err != nil {
			return nil, err
		}
	}
	return offsets, nil
}

func newListOffsets(isolation int8) *kmsg.ListOffsetsRequest {
	req := kmsg.NewPtrListOffsetsRequest()
	req.IsolationLevel = isolation
	req.TimeoutMillis = 500 // for tiered storage
	return req
}

// addTo adds a partition to req. Partitions must be added in topic order.
func addTo(req *kmsg.ListOffsetsRequest, p lag.Partition, timestamp int64) {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
		req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: p.Topic})
	}
	one, topic := kmsg.NewListOffsetsRequestTopicPartition(), &req.Topics[len(req.Topics)-1]
	one.Partition, one.Timestamp = p.Number, timestamp
	topic.Partitions = append(topic.Partitions, one)
}

// list sends req, unless it is empty, and calls take for each partition in the response.
func (b *Broker) list(
	ctx context.Context, req *kmsg.ListOffsetsRequest, take func(p lag.Partition, o Offset, timestamp int64),
) error {
	if len(req.Topics) == 0 {
		return nil
	}
	asked := time.Now()
	ctx, clock := inflight.StartClock(ctx)
	resp, err := req.RequestWith(ctx, b.broker)
	if err != nil {
		return fmt.Errorf("fetch log end offsets from broker %d: %w", b.id, err)
	}
	at := servedAt(asked, clock.Elapsed())
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			take(lag.Partition{Topic: t.Topic, Number: p.Partition},
				Offset{p.Offset, at, b.refused(t.Topic, p.ErrorCode)}, p.Timestamp)
		}
	}
	return nil
}

// servedAt estimates when a broker served a request whose response has just arrived. Most of a long delay precedes that, because
// it is spent connecting, or waiting for the request budget. took excludes that wait. A late response may have been delayed after it
// was built, so it gets the earliest possible time: an end offset that is dated too late shows newer commits as ahead of the log.
func servedAt(asked time.Time, took time.Duration) time.Time {
	const maxTransit = 250 * time.Millisecond
	if took > backpressure.Late {
		return time.Now().Add(-took)
	}
	return time.Now().Add(-min(time.Since(asked)/2, maxTransit))
}

func (b *Broker) refused(topic string, code int16) error {
	switch code {
	case 0:
		return nil
	case kerr.TopicAuthorizationFailed.Code:
		return b.denied.add(kmsg.ListOffsets, topic,
			fmt.Errorf("%w; grant the principal DESCRIBE on topic %s", refusal.ForCode(code), topic))
	}
	return fmt.Errorf("broker %d returned %w", b.id, refusal.ForCode(code))
}
