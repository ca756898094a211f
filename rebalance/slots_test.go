package rebalance

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// randomList returns a partition list whose topics may be out of order, repeated or empty.
func randomList(rng *rand.Rand) (list []groups.TopicPartitions) {
	for range rng.IntN(4) {
		t := groups.TopicPartitions{TopicID: kafka.TopicID{byte(rng.IntN(2))}, Topic: "ab"[:rng.IntN(3)]}
		for range rng.IntN(6) {
			t.Partitions = append(t.Partitions, rng.Int32N(8))
		}
		slices.Sort(t.Partitions)
		list = append(list, t)
	}
	return list
}

func TestSlotSetMatchesMap(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		var lists [][]groups.TopicPartitions
		for range rng.IntN(3) {
			lists = append(lists, randomList(rng))
		}
		original := slices.Collect(slots(slices.Concat(lists...)))
		want := make(map[slot]bool)
		for _, s := range original {
			want[s] = true
		}
		set, list := setOf(lists...), randomList(rng)
		var in, out []slot
		for s := range slots(list) {
			require.Equal(t, want[s], set.has(s))
			if want[s] {
				in = append(in, s)
			} else {
				out = append(out, s)
			}
		}
		require.Equal(t, in, slices.Collect(slots(within(list, set))))
		require.Equal(t, out, slices.Collect(slots(outside(list, set))))
		require.Equal(t, in != nil, set.hasAny(list))
		require.Equal(t, original, slices.Collect(slots(slices.Concat(lists...))), "the lists are shared")
	}
}
