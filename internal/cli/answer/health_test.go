package answer

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

func TestHealthProblems(t *testing.T) {
	mixed := func(second health.VoterState) []api.Voter {
		return []api.Voter{{Node: 1, State: string(health.VoterUp)}, {Node: 2, State: string(second)}, {Node: 9, State: string(health.VoterUnknown)}}
	}
	for want, h := range map[string]api.Health{
		"before restarting broker 1 or 2, check controller 9 with": {
			Quorum: &api.Quorum{Voters: mixed(health.VoterUp), Majority: 2, RestartUnknown: []kafka.NodeID{1, 2}},
		},
		"has 1 known to be up: the broker is down on node 2; the state of controller 9 is not known (assuming": {
			Quorum: &api.Quorum{Voters: mixed(health.VoterBrokerDown), Majority: 2, Inferred: true},
		},
	} {
		text := display.NewText(&display.Output{})
		NewStatus(&api.Status{Health: &h}, false).Text(text)
		require.Contains(t, strings.Join(strings.Fields(string(text.Bytes())), " "), want)
	}
}
