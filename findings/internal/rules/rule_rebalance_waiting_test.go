package rules

import (
	"testing"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/pipeline"
)

func TestRebalanceWaiting(t *testing.T) {
	testRule(t, "rebalanceWaiting", cases{
		"classic rebalance explains the stall": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - minute}
			d.stall(0, 9, hour)
		}, []string{"critical rebalanceWaiting"}},
		"ordinary classic rebalance": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - 3*second}
		}, []string{"info rebalanceWaiting"}},
		"slow revocation": {func(d *diagnosis) {
			d.rebalances[0].CompletedAt, d.Members[0].State = 0, groups.MemberUnrevokedPartitions
		}, []string{"warning rebalanceWaiting"}},
	},
		describeClassicRebalanceWaiting("g", classicWait{ElapsedMs: 20_000, ForAssignment: true}),
		describeClassicRebalanceWaiting("g", classicWait{ElapsedMs: 20_000, Joining: sampleMembers[:1], WaitedFor: sampleMembers[1:], TimeoutMs: 300_000}),
		describeRevocationPending("g", 40_000, sampleMembers[:1], 300_000),
	)
}
