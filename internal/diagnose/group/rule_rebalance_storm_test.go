package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"testing"
)

func TestRebalanceStorm(t *testing.T) {
	testRule(t, "rebalanceStorm", cases{
		"job that starts and stops every minute": {func(d *diagnosis) {
			d.churn(12, 1)
			d.runEvery(minute, 20*second)
			d.rebalances[11].StartedAt = now - 6*minute
		}, nil},
		"storm": {func(d *diagnosis) { d.churn(12, 2) }, []string{"warning rebalanceStorm"}},
		"storm while the commits are read again": {func(d *diagnosis) {
			d.churn(12, 2)
			d.lag.Problem = wording.LagCommitsLoading
		}, nil},
		"commits get through, but messages are late": {func(d *diagnosis) {
			d.churn(12, 2)
			d.stall(0, 9, 30*second).Age = lag.Age{Least: 4 * minute, Likely: 4 * minute, Most: 4 * minute}
			d.baseline.Activity.CaughtUp = true
		}, []string{"critical rebalanceStorm", "info stuck"}},
		"during a backfill": {func(d *diagnosis) {
			d.churn(12, 2)
			d.stall(0, 9, 30*second).Age = lag.Age{Least: 4 * minute, Likely: 4 * minute, Most: 4 * minute}
		}, []string{"warning rebalanceStorm", "info stuck"}},
		"deployment": {func(d *diagnosis) { d.churn(40, 20) }, nil},
		"many resets of a share group are not a storm": {func(d *diagnosis) {
			d.churn(20, 0)
			for _, r := range d.rebalances {
				r.Settled, r.Causes = true, []rebalance.Cause{{Kind: rebalance.ShareOffsetsReset}}
			}
		}, nil},
	},
		describeRebalanceStorm("g", 12, 149_000),
	)
}
