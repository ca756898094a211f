package merge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

// When sidecars report the same rebalance, the most informative version wins, since a sidecar that has just started may
// have missed the cause.
func TestJoinRebalances(t *testing.T) {
	unknown := api.Rebalance{ID: "b", Type: "consumer", Epoch: 6, PreviousEpoch: 5, StartedAt: 20, Settled: true, CompletedAt: new(api.Time(30)), Causes: []api.Cause{{Kind: "unknown"}}}
	known := api.Rebalance{ID: "b", Type: "consumer", Epoch: 6, PreviousEpoch: 5, StartedAt: 20, Settled: true, Causes: []api.Cause{{Kind: "metadata", Confidence: "certain"}}}
	open := known
	open.Settled, open.Causes = false, nil
	first := api.Rebalance{ID: "a", Type: "consumer", Epoch: 2, PreviousEpoch: 1, StartedAt: 10}
	classic := api.Rebalance{ID: "c", Type: "classic", Epoch: 9, PreviousEpoch: 8, StartedAt: 40}

	joined := Rebalances([]api.Rebalance{unknown, first}, []api.Rebalance{open}, []api.Rebalance{known, classic})
	require.Equal(t, []api.Rebalance{classic, known, first}, joined)
	require.Equal(t, []api.Gap{{Type: "consumer", FromEpoch: 3, ToEpoch: 5}}, FindGaps(joined))
	require.NotNil(t, Rebalances())
	require.NotNil(t, FindGaps(nil))
}
