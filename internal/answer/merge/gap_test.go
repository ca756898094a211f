package merge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestFindGapsInSkippedEpochs(t *testing.T) {
	classic := api.Rebalance{Group: "g", Type: "classic", PreviousEpoch: 4, Epoch: 7}
	require.Empty(t, FindGaps([]api.Rebalance{classic}), "interrupted generations are never stored")
	classic.RecordsMissing = true
	require.Equal(t, []api.Gap{{Group: "g", Type: "classic", FromEpoch: 5, ToEpoch: 6}}, FindGaps([]api.Rebalance{classic}))
	require.Equal(t, []api.Gap{{Group: "g", Type: "share", FromEpoch: 5, ToEpoch: 6}},
		FindGaps([]api.Rebalance{{Group: "g", Type: "share", PreviousEpoch: 4, Epoch: 7}}), "without the flag")
}

func TestJoinRebalancesDropsRewrittenGeneration(t *testing.T) {
	original := api.Rebalance{ID: "a", Group: "g", Type: "classic", PreviousEpoch: 6, Epoch: 7, StartedAt: 1}
	rewrite := api.Rebalance{ID: "b", Group: "g", Type: "classic", PreviousEpoch: 4, Epoch: 7, StartedAt: 2}
	rewrite.RecordsMissing = true
	require.Equal(t, []api.Rebalance{original}, Rebalances([]api.Rebalance{rewrite}, []api.Rebalance{original}))
	require.Equal(t, []api.Rebalance{rewrite}, Rebalances([]api.Rebalance{rewrite}))
}
