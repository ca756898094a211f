package answer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/display"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

func healthyStatus() *api.Status {
	return &api.Status{
		Ready: true, Health: &api.Health{}, Access: &api.Access{Level: "full"}, Lag: &api.LagStatus{},
		Metadata: api.MetadataStatus{Offset: new(kafka.Offset(4))},
		Groups: api.GroupsStatus{Scope: pipeline.All, Counts: api.Counts{
			Groups: 2, States: map[string]int{"Stable": 2}, Verdicts: map[topichash.Verdict]int{"match": 2},
		}},
	}
}

func statusText(s *api.Status, format display.Format) string {
	text := display.NewText(&display.Output{Format: format})
	NewStatus(s, false).Text(text)
	return string(text.Bytes())
}

func TestStatusIsCalmOnlyIfComplete(t *testing.T) {
	s := healthyStatus()
	require.Regexp(t, `^OK  no problem found in 2 groups\n\n`, statusText(s, display.TextFormat))
	for _, background := range []string{"hashes", "metadata log", "SIDECAR", "access level"} {
		require.NotContains(t, statusText(s, display.TextFormat), background)
		require.Contains(t, statusText(s, display.WideFormat), background)
	}
	s.Missing = []api.Missing{{Broker: 2}}
	require.Regexp(t, `^INCOMPLETE `, statusText(s, display.TextFormat))
}

func TestStatusLeadsWithWhatIsBroken(t *testing.T) {
	s := healthyStatus()
	s.Warnings = []api.Reason{{What: "the disk is full"}}
	s.Health.BrokersDown = []api.BrokerDown{{Broker: 3}}
	s.Attention = &api.Attention{Count: 1, Groups: []api.GroupFinding{
		{Group: "mailer", Finding: api.Finding{Severity: "critical", Summary: "mailer is stalled"}},
	}}
	s.Lag.Worst = []api.LaggingGroup{{Group: "mailer"}, {Group: "archive"}}
	require.Regexp(t, `^1 group needs attention
 +critical +mailer is stalled

1 cluster problem
 +warning +broker 3 is down

the disk is full
\s+also behind
 +archive .*

cluster `, statusText(s, display.TextFormat))
}

func TestStatusIsNotOKIfACLsHideGroups(t *testing.T) {
	s := healthyStatus()
	s.Access.Hidden = []string{"groups"}
	require.Regexp(t, `^UNKNOWN  no problem found in 2 groups, but ACLs may hide groups\n`, statusText(s, display.TextFormat))
	require.Equal(t, "unknown", NewStatus(s, false).Overview("prod").Health)
	require.NoError(t, NewStatus(s, false).Lacking())
}
