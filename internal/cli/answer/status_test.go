package answer

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

func healthyStatus() *api.Status {
	return &api.Status{
		Ready: true, Health: &api.Health{}, Access: &api.Access{Level: "full"}, Lag: &api.LagStatus{},
		Metadata: api.MetadataStatus{Offset: new(kafka.Offset(4))},
		Groups: api.GroupsStatus{Scope: string(pipeline.All), Counts: api.Counts{
			Groups: 2, States: map[string]int{"Stable": 2}, Verdicts: map[string]int{"match": 2},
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
	require.Regexp(t, `^NO PROBLEM SEEN  checked the cluster and 2 groups\n\n`, statusText(s, display.TextFormat))
	for _, background := range []string{"hashes", "metadata log", "SIDECAR", "access level"} {
		require.NotContains(t, statusText(s, display.TextFormat), background)
		require.Contains(t, statusText(s, display.WideFormat), background)
	}
	s.Missing = []api.Missing{{Broker: 2}}
	require.Regexp(t, `^INCOMPLETE `, statusText(s, display.TextFormat))
}

func TestStatusSaysThatNoAlertsAreSent(t *testing.T) {
	s := healthyStatus()
	require.NotContains(t, statusText(s, display.TextFormat), "paged")
	s.NoReceiver = true
	require.Regexp(t, `(?s)^NO PROBLEM SEEN .*\nalerts +no receiver, so none are sent; see kraftside help notifications\n`, statusText(s, display.TextFormat))
}

func TestStatusLeadsWithWhatIsBroken(t *testing.T) {
	s := healthyStatus()
	s.Warnings = []api.Reason{{What: "the disk is full"}}
	s.Findings = []api.Finding{{Severity: "warning", Summary: "Broker 3 is down"}}
	s.Attention = &api.Attention{Count: 1, Groups: []api.GroupFinding{
		{Group: "mailer", Severity: "critical", Summary: "mailer is stalled"},
	}}
	s.Lag.Worst = []api.LaggingGroup{{Group: "mailer"}, {Group: "archive"}}
	require.Regexp(t, `^1 group needs attention
 +critical +mailer is stalled

1 cluster problem
 +warning +Broker 3 is down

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

func TestStatusIsNotOKIfLagIsUnknown(t *testing.T) {
	behind := func(maxAgeMs *int64, readRate float64) *api.LagStatus {
		l := api.Lag{State: "behind", MaxAgeMs: maxAgeMs, ReadRate: readRate}
		return &api.LagStatus{Worst: []api.LaggingGroup{{Group: "mailer", Lag: l}}}
	}
	for _, c := range []struct {
		lag          *api.LagStatus
		health, want string
	}{
		{nil, "unknown", "UNKNOWN  no problem found in 2 groups, but consumer lag is not known\n"},
		{&api.LagStatus{Incomplete: 1}, "unknown", "UNKNOWN  no problem found in 2 groups, but the consumer lag of 1 group is not known\n"},
		{behind(nil, 0), "unknown", "UNKNOWN  no problem found in 2 groups, but it is not known yet whether mailer is making progress\n"},
		{behind(new(int64(3000)), 0), api.NoProblemSeen, "NO PROBLEM SEEN  checked the cluster and 2 groups\n"},
		{behind(nil, 20), api.NoProblemSeen, "NO PROBLEM SEEN  checked the cluster and 2 groups\n"},
	} {
		s := healthyStatus()
		s.Lag = c.lag
		first, _, _ := strings.Cut(statusText(s, display.TextFormat), "\n\n")
		require.Equal(t, strings.Fields(c.want), strings.Fields(first))
		require.Equal(t, c.health, NewStatus(s, false).Overview("prod").Health)
	}
}

func TestStatusShowsAGrowingLagBeforeAHarmlessOne(t *testing.T) {
	s := healthyStatus()
	all := slices.Repeat([]api.GroupFinding{{Severity: "critical", Summary: "stalled"}}, 9)
	all = append(all, api.GroupFinding{LagIsGrowing: true, Severity: "warning", Summary: "hot partition"})
	s.Attention = &api.Attention{Count: 13, Critical: 9, Warning: 4, Groups: all}
	s.Lag.Worst = []api.LaggingGroup{{Group: "harmless"}}
	got := statusText(s, display.TextFormat)
	require.Regexp(t, `warning +hot partition\n +and 3 more `, got)
	require.NotContains(t, got, "harmless")
	require.Contains(t, statusText(s, display.WideFormat), "harmless")
}
