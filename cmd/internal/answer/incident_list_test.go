package answer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/web/api"
)

func TestIncidentListStartsWithOngoingAndCritical(t *testing.T) {
	const minute = 60_000
	stalled := api.Finding{Kind: "stuck"}
	list := NewIncidentList([]api.Incident{
		{Group: "brief", Severity: "warning", Start: 50 * minute, End: new(api.Time(50*minute + 20_000)), Finding: stalled},
		{Group: "unseen", Severity: "critical", Start: 40 * minute, LastSeen: 42 * minute, Finding: stalled},
		{Group: "slow", Severity: "warning", Start: 30 * minute, LastSeen: 60*minute + 999, Ongoing: true, Finding: stalled},
		{Group: "dead", Severity: "critical", Start: 20 * minute, StartIsBound: true, LastSeen: 60 * minute, Ongoing: true,
			Finding: api.Finding{Kind: "noConsumers"}},
	}, "", Scope{})
	text := display.NewText(&display.Output{Clock: humanize.Clock{Now: time.UnixMilli(61 * minute)}})
	list.Text(text)
	require.Equal(t, `GROUP    SEVERITY   BEGAN          DURATION            WHAT
dead     critical   by 00:20 UTC   >=40 min, ongoing   noConsumers
slow     warning    00:30 UTC      30 min, ongoing     stalled
unseen   critical   00:40 UTC      >=2 min             stalled
brief    warning    00:50 UTC      20 s                stalled
`, string(text.Bytes()))
}
