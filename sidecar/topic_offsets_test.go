package sidecar

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/lag/lagtest"
	"github.com/kraftside/kraftside/lag/logends"
)

type hungBroker struct{}

func (hungBroker) Request(ctx context.Context, _ kmsg.Request) (kmsg.Response, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// A broker that hangs only makes its own offsets unknown, and frequent scrapes do not reach the brokers.
func TestTopicOffsets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := lagtest.New(t, nil)
		log := w.Topic("orders", 0)
		log.Write(10)
		log.Start = 3
		brokers := map[kafka.NodeID]kmsg.Requestor{1: &w.Broker, 2: hungBroker{}}
		offsets := topicOffsets{interval: 2 * time.Second, newReader: func(id kafka.NodeID) logends.Reader {
			return logends.NewBroker(id, brokers[id])
		}}
		orders, other := lag.Partition{Topic: "orders"}, lag.Partition{Topic: "other"}
		byLeader, began := map[kafka.NodeID][]lag.Partition{1: {orders}, 2: {other}}, time.Now()
		want := map[lag.Partition]lag.End{
			orders: {Partition: orders, Start: 3, End: 10}, other: {Partition: other, Start: -1, End: -1},
		}
		require.Equal(t, want, offsets.read(byLeader))
		require.Equal(t, topicOffsetsTimeout, time.Since(began))
		log.Write(1)
		require.Equal(t, want, offsets.read(byLeader))
		<-time.After(offsets.interval)
		require.EqualValues(t, 11, offsets.read(byLeader)[orders].End)
	})
}
