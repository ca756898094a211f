package group

import (
	"github.com/kraftside/kraftside/rebalance"
	"testing"
)

func TestConnectConfigMismatch(t *testing.T) {
	rejoin := func(d *diagnosis, times int) {
		d.churn(times, 2)
		for _, r := range d.rebalances {
			r.Members[0] = rebalance.Member{ClientID: "a", Joined: true}
		}
	}
	testRule(t, "connectConfigMismatch", cases{
		"the workers never agree": {func(d *diagnosis) { d.asWorkers(-1, 9); rejoin(d, 40) }, []string{"warning connectConfigMismatch"}},
		"a worker was behind":     {func(d *diagnosis) { d.asWorkers(8, 9); rejoin(d, 2) }, nil},
		"connectors are created": {func(d *diagnosis) {
			d.asWorkers(8, 9)
			rejoin(d, 40)
			for _, r := range d.rebalances {
				r.Causes = []rebalance.Cause{{Kind: rebalance.ConnectorsChanged}}
			}
		}, nil},
	})
}
