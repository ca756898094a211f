package convert

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/incident"
)

// Sidecars merge incidents in their JSON form, so a field that the conversion drops would be lost in a cluster.
func TestIncidentRoundTrip(t *testing.T) {
	record := &incident.Incident{
		ID: "1", Group: "g", Problem: "progress", Start: 1, StartIsBound: true, SeenAt: 2, End: 3, ClosedAt: 4, EndIsBound: true,
		Outcome: incident.Retired, Reconstructed: true, AlertKind: "behind",
		Peak:   incident.Diagnosis{Kind: "stuck", Severity: "critical", Confidence: "likely", Summary: "s", Evidence: "e", Remedy: "r", IsAfterRepair: true},
		Phases: []incident.Phase{{At: 1, Kind: "behind", Severity: "warning", Summary: "p", IsAfterRepair: true}},
		Impact: incident.Impact{Partitions: 1, Waiting: 2, TimeLag: 3, Lost: 4, Repeated: 5},
	}
	converted := incident.ToAPI(record, time.UnixMilli(3))
	require.Equal(t, record, incident.FromAPI(&converted))
}
