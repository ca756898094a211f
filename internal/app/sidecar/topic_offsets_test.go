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
		s := new(Sidecar)
		s.ends.leaders = make(map[kafka.NodeID]*logends.Leader)
		for id, broker := range brokers {
			s.ends.leaders[id] = logends.NewLeader(logends.NewBroker(id, broker), 2*time.Second, 1)
		}
		orders, other := lag.Partition{Topic: "orders"}, lag.Partition{Topic: "other"}
		byLeader, began := map[kafka.NodeID][]lag.Partition{1: {orders}, 2: {other}}, time.Now()
		poll := func() {
			for id, partitions := range byLeader {
				s.leader(id).Watch(t.Context(), partitions)
			}
			synctest.Wait()
		}
		want := map[lag.Partition]lag.End{
			orders: {Partition: orders, Start: 3, End: 10}, other: {Partition: other, Start: -1, End: -1},
		}
		poll()
		log.Write(1)
		require.Equal(t, want, s.topicOffsets(byLeader))
		require.Zero(t, time.Since(began))
		advance(t, logends.WatchInterval)
		poll()
		require.EqualValues(t, 11, s.topicOffsets(byLeader)[orders].End)

		byLeader = map[kafka.NodeID][]lag.Partition{2: {orders}}
		advance(t, 20*time.Second)
		require.Equal(t, lag.End{Partition: orders, Start: 3, End: 11, Age: 20_000}, s.topicOffsets(byLeader)[orders])
		poll()
		advance(t, 20*time.Second)
		require.EqualValues(t, -1, s.topicOffsets(byLeader)[orders].End, "an old offset does not outlast a failed request")
	})
}

func TestTopicOffsetsDoNotGoBackWhenLeadershipReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, s := lagtest.New(t, nil), new(Sidecar)
		log, orders := w.Topic("orders", 0), []lag.Partition{{Topic: "orders"}}
		s.ends.leaders = make(map[kafka.NodeID]*logends.Leader)
		for _, id := range []kafka.NodeID{1, 2} {
			s.ends.leaders[id] = logends.NewLeader(logends.NewBroker(id, &w.Broker), 2*time.Second, 1)
			advance(t, 5*time.Minute)
			log.Write(100)
			s.leader(id).Watch(t.Context(), orders)
			synctest.Wait()
		}
		require.EqualValues(t, 200, s.topicOffsets(map[kafka.NodeID][]lag.Partition{1: orders})[orders[0]].End)
	})
}
