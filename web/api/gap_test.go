package api

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFindGapsInSkippedEpochs(t *testing.T) {
	classic := Rebalance{Group: "g", Type: "classic", PreviousEpoch: 4, Epoch: 7}
	require.Empty(t, FindGaps([]Rebalance{classic}), "interrupted generations are never stored")
	classic.RecordsMissing = true
	require.Equal(t, []Gap{{"g", "classic", 5, 6}}, FindGaps([]Rebalance{classic}))
	require.Equal(t, []Gap{{"g", "share", 5, 6}},
		FindGaps([]Rebalance{{Group: "g", Type: "share", PreviousEpoch: 4, Epoch: 7}}), "from an earlier release")
}

func TestJoinRebalancesDropsRewrittenGeneration(t *testing.T) {
	original := Rebalance{ID: "a", Group: "g", Type: "classic", PreviousEpoch: 6, Epoch: 7, StartedAt: 1}
	rewrite := Rebalance{ID: "b", Group: "g", Type: "classic", PreviousEpoch: 4, Epoch: 7, StartedAt: 2}
	rewrite.RecordsMissing = true
	require.Equal(t, []Rebalance{original}, JoinRebalances([]Rebalance{rewrite}, []Rebalance{original}))
	require.Equal(t, []Rebalance{rewrite}, JoinRebalances([]Rebalance{rewrite}))
}
