package rules

import (
	"testing"

	"github.com/kraftside/kraftside/rebalance"
)

func TestRebalanceStorm(t *testing.T) {
	testRule(t, "rebalanceStorm", cases{
		"storm":      {func(d *diagnosis) { d.churn(12, 2) }, []string{"warning rebalanceStorm"}},
		"deployment": {func(d *diagnosis) { d.churn(40, 20) }, nil},
		"many resets of a share group are not a storm": {func(d *diagnosis) {
			d.churn(20, 0)
			for _, r := range d.rebalances {
				r.Settled, r.Causes = true, []rebalance.Cause{{Kind: rebalance.ShareOffsetsReset}}
			}
		}, nil},
	},
		describeRebalanceStorm("g", 12, 149_000, ""),
	)
}
