package logends

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/kafka"
)

// Epoch is one leader epoch of a partition. Lists of them must be sorted by topic.
type Epoch struct {
	lag.Partition
	Epoch kafka.Epoch
}

// consumer is the replica ID for which ListOffsets returns the high watermark.
const consumer = -1

// LogEndsIn returns log end offsets, also of a follower. A broker that is in another epoch returns an error for the partition, so an
// offset never includes another leader's messages.
func (b *Broker) LogEndsIn(ctx context.Context, epochs []Epoch) (map[lag.Partition]Offset, error) {
	return b.latestIn(ctx, debuggingReplica, epochs)
}

// WatermarksIn is like LogEndsIn, for a leader's high watermarks.
func (b *Broker) WatermarksIn(ctx context.Context, epochs []Epoch) (map[lag.Partition]Offset, error) {
	return b.latestIn(ctx, consumer, epochs)
}

func (b *Broker) latestIn(ctx context.Context, replicaID int32, epochs []Epoch) (map[lag.Partition]Offset, error) {
	req := newListOffsets(readUncommitted)
	req.ReplicaID = replicaID
	for _, e := range epochs {
		addTo(req, e.Partition, latest)
		added := req.Topics[len(req.Topics)-1].Partitions
		added[len(added)-1].CurrentLeaderEpoch = int32(e.Epoch)
	}
	offsets := make(map[lag.Partition]Offset, len(epochs))
	err := b.list(ctx, req, func(p lag.Partition, o Offset, _ int64) { offsets[p] = o })
	return offsets, err
}

// EpochEnds returns where past epochs end in a leader's logs (KIP-320). Any later offset of such an epoch has been discarded. The offset
// is negative if the leader does not know it.
func (b *Broker) EpochEnds(ctx context.Context, epochs []Epoch) (map[lag.Partition]Offset, error) {
	req := kmsg.NewPtrOffsetForLeaderEpochRequest()
	req.ReplicaID = consumer
	for _, e := range epochs {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != e.Topic {
			req.Topics = append(req.Topics, kmsg.OffsetForLeaderEpochRequestTopic{Topic: e.Topic})
		}
		one, topic := kmsg.NewOffsetForLeaderEpochRequestTopicPartition(), &req.Topics[len(req.Topics)-1]
		one.Partition, one.LeaderEpoch = e.Number, int32(e.Epoch)
		topic.Partitions = append(topic.Partitions, one)
	}
	resp, err := req.RequestWith(ctx, b.broker)
	if err != nil {
		return nil, fmt.Errorf("fetch the ends of leader epochs from broker %d: %w", b.id, err)
	}
	ends := make(map[lag.Partition]Offset, len(epochs))
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			ends[lag.Partition{Topic: t.Topic, Number: p.Partition}] = Offset{Offset: p.EndOffset, Err: b.refused(t.Topic, p.ErrorCode)}
		}
	}
	return ends, nil
}
