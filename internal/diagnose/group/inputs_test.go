package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/stretchr/testify/require"
	"testing"
)

func TestUncheckedConditionsAreNamed(t *testing.T) {
	c := newCluster(t)
	for want, change := range map[string]func(*diagnosis){
		"[]": func(*diagnosis) {},
		"[consumer lag (log end offsets are not available)]":                         (*diagnosis).withoutLag,
		"[consumer lag (the group has no committed offsets)]":                        func(d *diagnosis) { d.offsets, d.lag = nil, nil },
		"[the topology (the coordinator may still be creating its internal topics)]": func(d *diagnosis) { d.awaitValidation(0) },

		"[consumer lag (denied)]":                        func(d *diagnosis) { d.lag.Unknown, d.lag.Problem = 1, "denied" },
		"[consumer lag in thin-0 (no committed offset)]": func(d *diagnosis) { d.subscribe("thin") },
	} {
		d := healthy(c)
		change(d)
		d.run()
		require.Equal(t, want, fmt.Sprint(d.Unchecked))
	}
}

func TestEmptyGroupWithoutOffsetsIsNotHealthy(t *testing.T) {
	d := healthy(newCluster(t))
	d.uncommit(0).Messages = 9
	d.offsets, d.lag = nil, nil
	d.empty(minute)
	d.run()
	require.NotEmpty(t, d.Unchecked)
}

func TestQuietPartitionDoesNotHideARecovery(t *testing.T) {
	d := healthy(newCluster(t))
	d.uncommit(1).Messages = 9
	d.run()
	require.NotEmpty(t, d.Unchecked)
	unchecked := d.observation().Unchecked
	require.Zero(t, unchecked[""]+unchecked[string(engine.ProgressProblem)])
}
