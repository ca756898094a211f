package sorting

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOrderIsThatOfSlices(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	byTens := func(a, b int) int { return a/10 - b/10 }
	for length := range 200 {
		list := random.Perm(length)
		want, got := slices.Clone(list), slices.Clone(list)
		slices.SortFunc(want, byTens)
		Func(got, byTens)
		require.Equal(t, want, got)
		require.Equal(t, slices.SortedStableFunc(slices.Values(list), byTens), Collect(slices.Values(list), byTens))
	}
}
