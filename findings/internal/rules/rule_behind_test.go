package rules

import (
	"testing"

	"github.com/kraftside/kraftside/lag"
)

func TestBehind(t *testing.T) {
	testRule(t, "behind", cases{
		"constant backlog":     {func(d *diagnosis) { d.fallBehind(0, 10, hour); d.lag.Partitions[0].State = lag.Behind }, []string{"warning behind"}},
		"catching up":          {func(d *diagnosis) { d.fallBehind(0, 5, hour); d.lag.Partitions[0].State = lag.CatchingUp }, []string{"info behind"}},
		"member gains overall": {func(d *diagnosis) { d.starve(lag.CatchingUp, 50) }, []string{"info behind"}},
	},
		describeBehind("g", samplePartitions, combinedRates{100, 100, 600_000, nil}, false),
		describeBehind("g", samplePartitions, combinedRates{200, 100, 60_000, nil}, true),
	)
}
