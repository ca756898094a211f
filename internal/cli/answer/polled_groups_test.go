package answer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

func TestPolledGroupShowsNoPlaceholders(t *testing.T) {
	g := api.Group{
		Group: "payments", Type: "classic", State: "Unknown", Epoch: -1, AssignmentEpoch: -1, OffsetsPartition: -1,
		Polled: &api.GroupPoll{MembersProblem: "DescribeGroups failed: GROUP_AUTHORIZATION_FAILED"},
	}
	at := api.Time(1_700_000_002_000)
	explanation := &Explanation{Group: g.Group, Now: &g, Rebalances: []api.Rebalance{{
		Type: g.Type, Epoch: -1, StartedAt: at, CompletedAt: &at, Settled: true, Polled: &api.Polled{From: at - 2000, Until: at},
	}}}
	text := display.NewText(&display.Output{})
	explanation.Text(text)
	list := &Groups{Groups: []api.Group{g}}
	list.Text(text)
	list.Details(text)
	for _, want := range []string{
		"coordinator: not known", "members not known", "new generation   polled, between", "GROUP_AUTHORIZATION_FAILED",
	} {
		require.Contains(t, string(text.Bytes()), want)
	}
	require.NotRegexp(t, `-1\b|0 members|no coordinator`, string(text.Bytes()))
}

func TestMembersDuringClassicRebalance(t *testing.T) {
	g := api.Group{Members: make([]api.Member, 2), Classic: new(api.Classic)}
	require.Equal(t, "2 members", membersText(&g))
	g.Classic.Rebalancing = &api.Rebalancing{Joining: make([]api.Client, 5), WaitedFor: make([]api.Client, 1)}
	require.Equal(t, "6 members", membersText(&g))
}
