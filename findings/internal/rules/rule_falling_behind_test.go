package rules

import (
	"testing"

	"github.com/kraftside/kraftside/internal/measure"
	"github.com/kraftside/kraftside/lag"
)

func TestFallingBehind(t *testing.T) {
	testRule(t, "fallingBehind", cases{
		"burst":          {func(d *diagnosis) { d.fallBehind(0, 15, 20*second) }, []string{"info fallingBehind"}},
		"falling behind": {func(d *diagnosis) { d.fallBehind(0, 99, hour); d.fallBehind(1, 20, hour) }, []string{"warning fallingBehind"}},
		"unknown siblings": {
			func(d *diagnosis) { d.fallBehind(0, 99, hour); d.lag.Partitions[1].State = lag.Unknown }, []string{"warning fallingBehind"},
		},
		"slow member drains one partition":   {func(d *diagnosis) { d.starve(lag.FallingBehind, 5) }, []string{"warning fallingBehind"}},
		"member gains in only one partition": {func(d *diagnosis) { d.starve(lag.CatchingUp, 15) }, []string{"warning fallingBehind"}},
	},
		describeFallingBehind("g", samplePartitions, sampleRates, true),
		describeFallingBehind("g", samplePartitions, sampleRates, false),
		describeFallingBehind("g", samplePartitions, combinedRates{
			Consumed: 1, Produced: 2, Age: measure.AtLeast(90_000), Starved: map[string][]int32{"orders": {0}},
		}, true),
	)
}
