package rules

import (
	"testing"

	"github.com/kraftside/kraftside/lag"
)

func TestStuck(t *testing.T) {
	testRule(t, "stuck", cases{
		"last message": {func(d *diagnosis) { d.stall(0, 1, hour) }, []string{"critical stuck"}},
		"rare commits": {func(d *diagnosis) { d.stall(0, 9, minute) }, []string{"info stuck"}},
		"stuck":        {func(d *diagnosis) { d.stall(0, 9, 2*minute) }, []string{"warning stuck"}},
		"member has time for the stalled partition": {func(d *diagnosis) { d.starve(lag.KeepsUp, 10) }, []string{"critical stuck"}},
		"another member is slow": {
			func(d *diagnosis) { d.stall(0, 9, hour); d.fallBehind(1, 15, hour) }, []string{"critical stuck", "warning fallingBehind"},
		},
	},
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: 1, LastedMs: 95_000, Owners: sampleMembers[:1], Recommits: true}),
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: 9, LastedMs: 95_000, Owners: sampleMembers[:1], AdvancesElsewhere: true}),
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: 90, LastedMs: 120_000, Owners: sampleMembers[:1]}),
		describeStuck("g", stuckFacts{At: samplePositions, Messages: 1, LastedMs: 120_000, Share: true}),
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: 90, LastedMs: 55_000, Owners: sampleMembers[:1], Brief: true}),
	)
}
