package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

// A record from a sidecar that missed epochs never follows a better record in the event stream, however complete it
// looks otherwise.
func TestRelayPrefersRecordWithoutMissedEpochs(t *testing.T) {
	better := &api.Rebalance{ID: "r", Epoch: 9, PreviousEpoch: 8, Settled: true}
	poorer := &api.Rebalance{ID: "r", Epoch: 9, PreviousEpoch: 4, Settled: true, CompletedAt: new(api.Time(1))}
	r := newRelay(nil)
	require.True(t, r.isNew(better))
	require.False(t, r.isNew(poorer))
	r = newRelay(nil)
	require.True(t, r.isNew(poorer))
	require.True(t, r.isNew(better))
}
