package rules

import (
	"testing"

	"github.com/kraftside/kraftside/lag"
)

func TestNoConsumers(t *testing.T) {
	testRule(t, "noConsumers", cases{
		"stopped":                               {func(d *diagnosis) { d.empty(hour); d.stall(0, 9, hour) }, []string{"warning noConsumers"}},
		"stopped, no lag":                       {func(d *diagnosis) { d.empty(hour) }, nil},
		"stopped before an aborted transaction": {func(d *diagnosis) { d.empty(hour); d.stall(0, 4, hour).Note = lag.MayBeAborted }, nil},
		"job between commits": {
			func(d *diagnosis) { d.empty(0); d.Classic = nil; d.stall(0, 9, 2*minute) }, []string{"info noConsumers", "info commitsWithoutMembers"},
		},
	},
		describeBetweenCommits("g", 222, 112_000),
		describeNoConsumers("g", 90, 120_000, false, true),
		describeNoConsumers("g", 1, 700_000, true, false),
	)
}
