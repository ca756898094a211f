package rules

import (
	"testing"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/rebalance"
)

func TestOffsetsSkipped(t *testing.T) {
	testRule(t, "offsetsSkipped", cases{
		"forward reset": {
			func(d *diagnosis) { d.event(groups.OffsetsAdvancedWhileEmpty, minute, 1, false) }, []string{"warning offsetsSkipped"},
		},
		"commit of an evicted member that is about to rejoin": {func(d *diagnosis) {
			d.Members = nil
			d.event(groups.OffsetsAdvancedWhileEmpty, 39, 1, false)
		}, nil},
		"commit of an evicted member that has rejoined": {func(d *diagnosis) {
			d.event(groups.OffsetsAdvancedWhileEmpty, minute, 1, false)
			d.rebalances = []*rebalance.Rebalance{
				{Epoch: d.events[0].Epoch + 1, CompletedAt: 1, Members: []rebalance.Member{{MemberID: "m", Joined: true}}},
				{Epoch: d.events[0].Epoch, CompletedAt: 1, Members: []rebalance.Member{{MemberID: "m", Left: true}}},
			}
		}, nil},
		"forward reset of a group that stays empty": {func(d *diagnosis) {
			d.Members = nil
			d.event(groups.OffsetsAdvancedWhileEmpty, 10*second, 1, false)
		}, []string{"warning offsetsSkipped"}},
		"forward reset at the end of copied log files": {func(d *diagnosis) {
			d.Members, d.offline = nil, true
			d.event(groups.OffsetsAdvancedWhileEmpty, 0, 1, false)
		}, []string{"warning offsetsSkipped"}},
	})
}
