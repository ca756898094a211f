package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/pipeline"
	"testing"
)

func TestRebalanceWaiting(t *testing.T) {
	testRule(t, "rebalanceWaiting", cases{
		"first look at an idle group": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - second, Late: true}
			d.offsets[0].UnchangedSince, d.offsets[1].UnchangedSince = now-100*second, now-hour
		}, []string{"info rebalanceWaiting"}},
		"first look at a stalled group": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - second, Late: true}
			d.stall(0, 9, 100*second)
			d.stall(1, 9, 100*second)
		}, []string{"warning rebalanceWaiting"}},
		"first look at a crash loop": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - second, Late: true}
			d.stall(0, 9, hour)
			d.depart("a", "a", "a")
		}, []string{"critical crashLoop", "info rebalanceWaiting"}},
		"the last generation's members are gone": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{
				State: groups.PreparingRebalance, Since: now - 5*minute, Restarts: 9,
				Members: []pipeline.Joining{{MemberID: "new-1", ClientID: "new", ClientHost: "/10.0.0.9"}},
			}
			d.stall(0, 9, hour)
		}, []string{"critical rebalanceWaiting"}},
		"first look at a revocation": {func(d *diagnosis) { d.State, d.rebalances = groups.Reconciling, nil }, nil},
		"classic rebalance explains the stall": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - minute}
			d.stall(0, 9, hour)
		}, []string{"critical rebalanceWaiting"}},
		"waits for a member that was killed": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - 44*second}
			d.stall(0, 9, 48*second)
		}, []string{"warning rebalanceWaiting"}},
		"holds up no message": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - 4*minute}
		}, []string{"warning rebalanceWaiting"}},
		"may hold up messages": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - 4*minute}
			d.withoutLag()
		}, []string{"critical rebalanceWaiting"}},
		"the latest of many attempts": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - 15*second}
			d.stall(0, 9, 3*minute)
		}, []string{"critical rebalanceWaiting"}},
		"ordinary classic rebalance": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - 3*second}
		}, []string{"info rebalanceWaiting"}},
		"a slow coordinator has not reported it since it was ordinary": {func(d *diagnosis) {
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - minute, SeenAt: now - minute + second}
		}, []string{"info rebalanceWaiting"}},
		"slow revocation": {func(d *diagnosis) {
			d.rebalances[0].CompletedAt, d.Members[0].State = 0, groups.MemberUnrevokedPartitions
		}, []string{"warning rebalanceWaiting"}},
	},
		describeClassicRebalanceWaiting("g", classicWait{Elapsed: measure.Exact(20_000), ForAssignment: true}),
		describeClassicRebalanceWaiting("g", classicWait{Elapsed: measure.Exact(20_000), Joining: sampleMembers[:1], WaitedFor: sampleMembers[1:], TimeoutMs: 300_000}),
		describeRevocationPending("g", measure.Exact(40_000), sampleMembers[:1], 300_000),
	)
}
