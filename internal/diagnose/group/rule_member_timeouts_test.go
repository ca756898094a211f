package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/rebalance"
	"testing"
)

func TestMemberTimeouts(t *testing.T) {
	testRule(t, "memberTimeouts", cases{
		"member keeps timing out": {func(d *diagnosis) {
			d.depart("a", "a", "a")
			for _, r := range d.rebalances[:2] {
				r.Pauses = []rebalance.Pause{{Reason: rebalance.PauseSilent, Timeout: 10 * second}}
			}
		}, []string{"warning memberTimeouts"}},
		"timeouts precede the rewind that they cause": {func(d *diagnosis) {
			d.depart("a", "a", "a")
			for _, r := range d.rebalances[:2] {
				r.Pauses = []rebalance.Pause{{Reason: rebalance.PauseSilent, Timeout: 10 * second}}
			}
			d.event(groups.OffsetsRewound, minute, 1, true)
		}, []string{"warning memberTimeouts", "warning offsetsRewound"}},
	},
		describeMemberTimeouts("g", evictions{Client: sampleMembers[0], Departures: 3, Timeouts: 2, Last: 100_000}),
	)
}
