package merge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

// The CLI merges incidents too, and does not know the sidecars' manual-url.
func TestJoinIncidentsKeepsTheManualURL(t *testing.T) {
	const url = "https://git.example/docs/findings.md#stuck"
	one := api.Incident{ID: "1", Group: "g", Problem: "progress", Start: 1, LastSeen: 2,
		Finding: api.Finding{Kind: "stuck", ManualURL: url}, Phases: []api.IncidentPhase{{At: 1, Kind: "stuck"}}}
	joined := Incidents([]api.Incident{one}, []api.Incident{one})
	require.Len(t, joined, 1)
	require.Equal(t, url, joined[0].Finding.ManualURL)
}
