package rules

import (
	"testing"

	"github.com/kraftside/kraftside/internal/measure"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/pipeline"
)

func TestNoConsumers(t *testing.T) {
	testRule(t, "noConsumers", cases{
		"first members are joining": {func(d *diagnosis) {
			d.empty(hour)
			d.stall(0, 9, hour)
			d.Rebalancing = new(pipeline.Rebalancing)
		}, nil},
		"stopped":                               {func(d *diagnosis) { d.empty(hour); d.stall(0, 9, hour) }, []string{"warning noConsumers"}},
		"stopped, no lag":                       {func(d *diagnosis) { d.empty(hour) }, nil},
		"stopped before an aborted transaction": {func(d *diagnosis) { d.empty(hour); d.stall(0, 4, hour).Note = lag.MayBeAborted }, nil},
		"job between commits": {
			func(d *diagnosis) { d.empty(0); d.Classic = nil; d.stall(0, 9, 2*minute) }, []string{"info noConsumers", "info commitsWithoutMembers"},
		},
	},
		describeBetweenCommits("g", measure.Exact(222), measure.Exact(112_000)),
		describeNoConsumers("g", measure.Exact(90), measure.Exact(120_000), false, true),
		describeNoConsumers("g", measure.Exact(1), measure.Exact(700_000), true, false),
	)
}
