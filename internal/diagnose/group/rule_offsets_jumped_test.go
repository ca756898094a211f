package group

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"testing"
)

func TestOffsetsJumped(t *testing.T) {
	jump := func(ago, reassignedAgo int64) func(*diagnosis) {
		return func(d *diagnosis) {
			d.lag.Partitions[0].Jump = &lag.Jump{At: now - ago, From: 50, To: 9050, Rate: 10}
			d.changeOrders(delta.ReplicasChanged, reassignedAgo)
		}
	}
	testRule(t, "offsetsJumped", cases{
		"without a trigger":    {jump(minute, hour), []string{"info offsetsJumped"}},
		"after a reassignment": {jump(minute, minute+second), []string{"critical offsetsJumped"}},
		"in a rebalance, and slow again": {func(d *diagnosis) {
			jump(minute, hour)(d)
			d.rebalances[0].StartedAt, d.lag.Partitions[0].State = now-minute-3*second, lag.CatchingUp
		}, []string{"critical offsetsJumped", "info behind"}},
		"in a rebalance, and fast since": {func(d *diagnosis) {
			jump(minute, hour)(d)
			d.rebalances[0].StartedAt, d.lag.Partitions[0].State, d.lag.Partitions[0].ReadRate = now-minute-3*second, lag.CatchingUp, 2000
		}, []string{"info offsetsJumped", "info behind"}},
		"long ago": {jump(2*hour, 2*hour), nil},
	})
}
