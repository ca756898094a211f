package sidecar

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/lag/logends"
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
