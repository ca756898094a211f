package rules

import "testing"

func TestAheadOfLog(t *testing.T) {
	testRule(t, "aheadOfLog", cases{
		"ahead": {func(d *diagnosis) { d.lag.Partitions[0].Ahead, d.lag.Ahead = 5, 5 }, []string{"warning aheadOfLog"}},
	},
		describeAheadOfLog("g", 975, samplePartitions),
	)
}
