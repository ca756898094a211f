package answer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func TestIncidentListStartsWithOngoingAndCritical(t *testing.T) {
	const minute = 60_000
	stalled := api.Finding{Kind: "stuck"}
	list := NewIncidentList([]api.Incident{
		{Group: "brief", Severity: "warning", Start: 50 * minute, End: new(api.Time(50*minute + 20_000)), Finding: stalled},
		{Group: "unseen", Severity: "critical", Start: 40 * minute, LastSeen: 42 * minute, Finding: stalled},
		{Group: "slow", Severity: "warning", Start: 30 * minute, LastSeen: 60*minute + 999, Ongoing: true, Finding: stalled,
			Cause: "accessRevoked"},
		{Group: "dead", Severity: "critical", Start: 20 * minute, StartIsBound: true, LastSeen: 60 * minute, Ongoing: true,
			Finding: api.Finding{Kind: "noConsumers"}},
	}, "", Scope{})
	text := display.NewText(&display.Output{Clock: humanize.Clock{Now: time.UnixMilli(61 * minute)}})
	list.Text(text)
	require.Equal(t, `GROUP    SEVERITY   BEGAN          DURATION            WHAT
dead     critical   by 00:20 UTC   >=40 min, ongoing   no consumers
slow     warning    00:30 UTC      30 min, ongoing     stalled
  likely cause: an ACL change
unseen   critical   00:40 UTC      >=2 min             stalled
brief    warning    00:50 UTC      20 s                stalled
`, string(text.Bytes()))
}

func TestIncidentCause(t *testing.T) {
	suspected := api.Finding{Parts: []api.AnswerPart{{Role: "suspect", Text: "a poison pill"}}}
	for want, i := range map[string]api.Incident{
		"likely cause: an ACL change":      {Cause: "accessRevoked"},
		"likely cause: of a later release": {Cause: "ofALaterRelease"},
		"cause: broker down":               {ExplainedBy: &api.FindingID{Kind: "brokerDown"}},
		"cause unknown":                    {Finding: suspected},
		"":                                 {},
	} {
		require.Equal(t, want, causeText(&i))
	}
}
