package score

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReproducedChanges(t *testing.T) {
	board := func(a, b verdict) Board {
		all := Board{"a": {}, "b": {}}
		for id, v := range map[string]verdict{"a": a, "b": b} {
			for _, m := range modes {
				all[id][m.name] = grade{verdict: v, detection: -1, timeToPage: -1, truth: new(Truth)}
			}
		}
		return all
	}
	golden, first := board(right, right).String(), board(silent, right)
	require.NotEmpty(t, first.Changes(golden))
	require.Equal(t, first.Changes(golden), first.Reproduced(golden, board(silent, right)))
	require.NotEmpty(t, first.Reproduced(golden, board(symptom, right)), "the scenario changed in both replays")
	require.Empty(t, first.Reproduced(golden, board(right, silent)), "only the totals changed in both replays")
}
