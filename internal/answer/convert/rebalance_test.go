package convert

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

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
