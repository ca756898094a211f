package telemetry

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/rebalance"
)

// Every sidecar must export the same trace, so a timeout that only one of them has confirmed is omitted too.
func TestTraceOmitsDoubtfulTimeout(t *testing.T) {
	for _, c := range []struct {
		removedAt, longest int64
		isConfirmed        bool
	}{{0, 49_000, false}, {46_000, 4000, false}, {46_000, 4000, true}} {
		b := builder{r: &rebalance.Rebalance{PausesKnown: true, Pauses: []rebalance.Pause{{
			Partitions: []groups.TopicPartitions{{Topic: "orders", Partitions: []int32{0}}}, Reason: rebalance.PauseSilent,
			From: 1000, Until: 50_000, RemovedAt: c.removedAt, MessagesWaited: c.isConfirmed,
		}}}}
		require.Contains(t, b.costFacts(), pauseLongestKey.Int64(c.longest), "%+v", c)
	}
}
