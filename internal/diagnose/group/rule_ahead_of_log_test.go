package group

import (
	"github.com/kraftside/kraftside/delta"
	"testing"
)

func TestAheadOfLog(t *testing.T) {
	ahead := func(d *diagnosis) { d.lag.Partitions[0].Ahead, d.lag.Ahead = 5, 5 }
	testRule(t, "aheadOfLog", cases{
		"ahead":                            {ahead, []string{"warning aheadOfLog"}},
		"the leader lost its disk":         {func(d *diagnosis) { ahead(d); d.changeOrders(delta.LeaderEmptied, 0) }, []string{"critical aheadOfLog"}},
		"committed long after an election": {func(d *diagnosis) { ahead(d); d.changeOrders(delta.LeaderUnclean, hour) }, []string{"warning aheadOfLog"}},
	},
		describeAheadOfLog("g", 975, samplePartitions),
	)
}
