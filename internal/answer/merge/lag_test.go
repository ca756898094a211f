package merge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

func TestLagOfSeveralSidecars(t *testing.T) {
	group := func(id string, age, lost int64, dormant bool) api.LaggingGroup {
		return api.LaggingGroup{Group: id, State: "stalled", AgeMs: &age, Messages: new(int64), Lost: lost, Dormant: dormant}
	}
	left, moving, losing := group("left", 900, 5, true), group("moving", 50, 0, false), group("losing", 10, 1, false)
	var s api.Status
	AddPeer(&s, &api.Status{Lag: &api.LagStatus{States: map[string]int{"stalled": 2}, Worst: []api.LaggingGroup{moving, left}}})
	AddPeer(&s, &api.Status{}) // a peer that does not track lag
	AddPeer(&s, &api.Status{Lag: &api.LagStatus{States: map[string]int{"stalled": 2, "unknown": 1}, Incomplete: 1, Problem: "denied", Worst: []api.LaggingGroup{losing, moving}}})
	require.Equal(t, &api.LagStatus{
		States: map[string]int{"stalled": 4, "unknown": 1}, Incomplete: 1, Problem: "denied", Worst: []api.LaggingGroup{losing, moving, left},
	}, s.Lag)
}
