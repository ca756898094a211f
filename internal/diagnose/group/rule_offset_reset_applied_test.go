package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"testing"
)

func TestOffsetResetApplied(t *testing.T) {
	testRule(t, "offsetResetApplied", cases{
		"owner left before its first commit": {func(d *diagnosis) {
			d.uncommitted = []lag.Uncommitted{{Committed: true, DeliveredAt: now - 2*minute, Reset: lag.Reset{Count: 1, At: now - minute}}}
		}, []string{"warning offsetResetApplied"}},
		"has been reset, as advised": {func(d *diagnosis) {
			d.uncommitted = []lag.Uncommitted{{
				Topic: "orders", Committed: true, DeliveredAt: now - 20*minute, Reset: lag.Reset{Count: 1, At: now - 9*minute},
			}}
			d.event(groups.OffsetsRewound, 6*minute, 1, false)
		}, []string{"info offsetsRewound"}},
		"members started together": {func(d *diagnosis) {
			d.uncommitted = []lag.Uncommitted{{Committed: true, Reset: lag.Reset{Count: 3, At: now - minute}}}
		}, []string{"info offsetResetApplied"}},
		"first start, followed by a restart": {func(d *diagnosis) {
			d.uncommitted = []lag.Uncommitted{{At: now, Committed: true, Reset: lag.Reset{Count: 1, At: now - minute, First: true}}}
			d.depart("a")
		}, nil},
	},
		describeOffsetResetApplied("g", samplePartitions, 3, 40, false),
		describeOffsetResetApplied("g", samplePartitions, 1, 40, true),
	)
}
