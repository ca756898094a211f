package sidecar

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

type hungBroker struct{}

func (hungBroker) Request(ctx context.Context, _ kmsg.Request) (kmsg.Response, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// A broker that hangs only makes its own offsets unknown, and scrapes neither wait for brokers nor reach them.
func TestTopicOffsets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := lagtest.New(t, nil)
		log := w.Topic("orders", 0)
		log.Write(10)
		log.Start = 3
		brokers := map[kafka.NodeID]kmsg.Requestor{1: &w.Broker, 2: hungBroker{}}
		var offsets topicOffsets
		orders, other := lag.Partition{Topic: "orders"}, lag.Partition{Topic: "other"}
		byLeader, began := map[kafka.NodeID][]lag.Partition{1: {orders}, 2: {other}}, time.Now()
		poll := func() {
			offsets.poll(t.Context(), byLeader, func(id kafka.NodeID) logends.Reader { return logends.NewBroker(id, brokers[id]) })
			synctest.Wait()
		}
		want := map[lag.Partition]lag.End{
			orders: {Partition: orders, Start: 3, End: 10}, other: {Partition: other, Start: -1, End: -1},
		}
		poll()
		log.Write(1)
		require.Equal(t, want, offsets.read(byLeader))
		require.Zero(t, time.Since(began))
		poll()
		require.EqualValues(t, 11, offsets.read(byLeader)[orders].End)

		byLeader = map[kafka.NodeID][]lag.Partition{2: {orders}}
		offsets.requests.Finish()
		require.Equal(t, lag.End{Partition: orders, Start: 3, End: 11, Age: 20_000}, offsets.read(byLeader)[orders])
		poll()
		offsets.requests.Finish()
		require.EqualValues(t, -1, offsets.read(byLeader)[orders].End, "an old offset does not outlast a failed request")
	})
}
