package wording

import "testing"

func TestLagProblems(t *testing.T) {
	requireGolden(t, "lag_problems", samples{
		"LagCommitsLoading":          {LagCommitsLoading},
		"LagShareOffsetsUnavailable": {LagShareOffsetsUnavailable},
		"LagNoLeader":                {LagNoLeader},
		"LagNoRecentEnd":             {LagNoRecentEnd},
		"LagMayBeNoMessage":          {LagMayBeNoMessage},
		"LagMayBeAcknowledged":       {LagMayBeAcknowledged},
		"LagNoShareStart":            {LagNoShareStart},
	})
}
