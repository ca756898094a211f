package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// When sidecars report the same rebalance, the most informative version wins, since a sidecar that has just started may
// have missed the cause.
func TestJoinRebalances(t *testing.T) {
	unknown := Rebalance{ID: "b", Type: "consumer", Epoch: 6, PreviousEpoch: 5, StartedAt: 20, Settled: true, CompletedAt: new(Time(30)), Causes: []Cause{{Kind: "unknown"}}}
	known := Rebalance{ID: "b", Type: "consumer", Epoch: 6, PreviousEpoch: 5, StartedAt: 20, Settled: true, Causes: []Cause{{Kind: "metadata", Confidence: "certain"}}}
	open := known
	open.Settled, open.Causes = false, nil
	first := Rebalance{ID: "a", Type: "consumer", Epoch: 2, PreviousEpoch: 1, StartedAt: 10}
	classic := Rebalance{ID: "c", Type: "classic", Epoch: 9, PreviousEpoch: 8, StartedAt: 40}

	joined := JoinRebalances([]Rebalance{unknown, first}, []Rebalance{open}, []Rebalance{known, classic})
	require.Equal(t, []Rebalance{classic, known, first}, joined)
	require.Equal(t, []Gap{{Type: "consumer", FromEpoch: 3, ToEpoch: 5}}, FindGaps(joined))
	require.NotNil(t, JoinRebalances())
	require.NotNil(t, FindGaps(nil))
}

// The trace ID is derived from the cluster ID and the topic ID. If either is unknown, the trace ID is omitted, because
// sidecars could not agree on it.
func TestTraceID(t *testing.T) {
	id := rebalance.ID{TopicID: kafka.TopicID{9}, Offset: 20}
	require.Nil(t, traceID(id))
	id.ClusterID = "c"
	require.Regexp(t, "^[0-9a-f]{32}$", *traceID(id))
	id.TopicID = kafka.TopicID{}
	require.Nil(t, traceID(id), "copied files may not record their topic ID")
}

// A rebalance's duration is unknown if the coordinator moved to a host whose clock is behind.
func TestDuration(t *testing.T) {
	require.Equal(t, int64(5), *duration(10, 15))
	require.Nil(t, duration(10, 0), "the rebalance has not ended")
	require.Nil(t, duration(10, 5))
}
