package answer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Timestamps from skewed clocks never produce a negative age.
func TestClocksThatDiffer(t *testing.T) {
	const hour = 3_600_000
	s := NewStatus(&api.Status{
		Groups:         api.GroupsStatus{Scope: string(pipeline.All)},
		Health:         &api.Health{Assumed: "a default is assumed"},
		Findings:       []api.Finding{{Severity: "warning", Summary: "Broker 1 is down", Since: new(api.Time(2 * hour))}},
		OpenRebalances: []api.OpenRebalance{{Group: "g", Epoch: 2, StartedAt: 2 * hour}},
	}, false)
	text := display.NewText(&display.Output{Format: display.WideFormat})
	text.Now = time.UnixMilli(hour)
	s.Text(text)
	require.Contains(t, string(text.Bytes()), "  warning   Broker 1 is down (since 02:00 UTC)\n")
	require.Contains(t, string(text.Bytes()), `
a default is assumed

1 rebalance in progress
  g   epoch 2   -   waiting for a target assignment
`)
	require.NotContains(t, string(text.Bytes()), "-1 h")

	text.Reset()
	r := &api.Rebalance{Type: "consumer", Epoch: 2, StartedAt: 2 * hour, CompletedAt: new(api.Time(hour))}
	require.Empty(t, outcome(text, r), "with skewed clocks, the end precedes the start")
	r.CompletedAt = nil
	require.Equal(t, "in progress", outcome(text, r))
}
