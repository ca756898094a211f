package rules

import (
	"testing"

	"github.com/kraftside/kraftside/internal/measure"
	"github.com/kraftside/kraftside/lag"
)

func TestStuck(t *testing.T) {
	testRule(t, "stuck", cases{
		"age of the message is not known yet": {func(d *diagnosis) {
			p := d.stall(0, 9, 13*minute)
			p.Age = lag.Age{Least: 30 * second, Likely: 30 * second, Most: lag.None}
		}, []string{"info stuck"}},
		"a bound proves a stall":                {func(d *diagnosis) { d.stall(0, 9, 6*minute).Age.Most, d.Polled = lag.None, true }, []string{"critical stuck"}},
		"a recent commit limits an unknown age": {func(d *diagnosis) { d.stall(0, 9, minute).Age.Most = lag.None }, []string{"info stuck"}},
		"compaction may have removed earlier commits": {func(d *diagnosis) {
			d.stall(0, 9, minute).Age.Most, d.completeSince = lag.None, now-second
		}, []string{"info stuck"}},
		"compacted topic": {func(d *diagnosis) { d.stall(0, 9, hour).Note = lag.Compacted }, []string{"critical stuck"}},
		"last message":    {func(d *diagnosis) { d.stall(0, 1, hour) }, []string{"critical stuck"}},
		"rare commits":    {func(d *diagnosis) { d.stall(0, 9, minute) }, []string{"info stuck"}},
		"stuck":           {func(d *diagnosis) { d.stall(0, 9, 2*minute) }, []string{"warning stuck"}},
		"member has time for the stalled partition": {func(d *diagnosis) { d.starve(lag.KeepsUp, 10) }, []string{"critical stuck"}},
		"another member is slow": {
			func(d *diagnosis) { d.stall(0, 9, hour); d.fallBehind(1, 15, hour) }, []string{"critical stuck", "warning fallingBehind"},
		},
	},
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: measure.Exact(1), Lasted: measure.Exact(95_000), Owners: sampleMembers[:1], Recommits: true}),
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: measure.Exact(9), Lasted: measure.Exact(95_000), Owners: sampleMembers[:1], AdvancesElsewhere: true}),
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: measure.Exact(90), Lasted: measure.Exact(120_000), Owners: sampleMembers[:1]}),
		describeStuck("g", stuckFacts{At: samplePositions, Messages: measure.Exact(1), Lasted: measure.Exact(120_000), Share: true}),
		describeStuck("g", stuckFacts{At: samplePositions[:1], Messages: measure.Exact(90), Lasted: measure.Exact(55_000), Owners: sampleMembers[:1], Brief: true}),
	)
}
