package rebalance

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
)

// When a thousand members each hand over a partition within 10 s, their pauses are merged into a few pauses with nearly
// the same total duration.
func TestManyPauses(t *testing.T) {
	var r Rebalance
	one := func(n int64) []groups.TopicPartitions {
		return appendSlot(nil, slot{topic: "orders", partition: int32(n)})
	}
	for n := range int64(1000) {
		r.pause(r.revocation(one(n), 10_000+5*n))
	}
	for n := range int64(1000) {
		r.resume(setOf(one(n)), 15_000+5*n)
	}
	c := CostOf(r.Pauses)
	require.Less(t, len(r.Pauses), 2*manyPauses)
	require.Empty(t, r.Unended())
	require.Equal(t, 1000, c.Partitions)
	require.InDelta(t, 5000, c.Longest, alikeWithin)
	require.InEpsilon(t, 1000*5000, c.Total, 0.05)
}

// SeenAt determines the start of a pause when an old commit is inconclusive.
func TestPausesOfUsesSeenAt(t *testing.T) {
	for seen, from := range map[int64]int64{0: 60_000, 5_000: 10_000, 30_000: 30_000} {
		r := &Rebalance{SeenAt: seen, Pauses: []Pause{{Earliest: 10_000, From: 60_000, Until: 60_000}}}
		require.Equal(t, from, PausesOf(r)[0].From)
	}
}
