package sidecar

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/kafka"
)

// A peer queries the broker itself after an error, or after its timeout of 2 s.
func TestPeersAreNotSentToAHungBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Sidecar{lag: new(lag.Tracker)}
		s.ends.leaders = map[kafka.NodeID]*logends.Leader{1: logends.NewLeader(logends.NewBroker(1, hungBroker{}), 2*time.Second, 1)}
		q := &lag.Question{Ends: []lag.Partition{{Topic: "orders"}}}
		var last *lag.Answer
		for range 10 {
			began := time.Now()
			a, err := s.answerPeer(t.Context(), 1, q)
			require.NoError(t, err)
			require.Less(t, time.Since(began), 2*time.Second)
			last = a
			<-time.After(2 * time.Second)
		}
		require.Len(t, last.Ends, 1)
		require.Contains(t, last.Ends[0].Problem, "fetch log end offsets from broker 1")
		<-time.After(time.Minute) // for the last request to time out
	})
}

type unreachableBroker struct{}

func (unreachableBroker) Request(context.Context, kmsg.Request) (kmsg.Response, error) {
	return nil, &net.OpError{Op: "dial", Err: errors.New("no route to host")}
}

// The broker may be healthy, and reachable from every other sidecar.
func TestPeersAreSentToAnUnreachableBroker(t *testing.T) {
	s := &Sidecar{lag: new(lag.Tracker)}
	s.ends.leaders = map[kafka.NodeID]*logends.Leader{1: logends.NewLeader(logends.NewBroker(1, unreachableBroker{}), time.Second, 1)}
	_, err := s.answerPeer(t.Context(), 1, &lag.Question{Ends: []lag.Partition{{Topic: "orders"}}})
	require.ErrorContains(t, err, "no route to host")
}
