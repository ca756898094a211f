package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/wording"
	"testing"
)

func TestOffsetsRemoved(t *testing.T) {
	testRule(t, "offsetsRemoved", cases{
		"restart long after expiry": {func(d *diagnosis) {
			d.event(groups.OffsetsRemoved, 48*hour, 1, false)
			d.rebalances[0].StartedAt = now - minute
		}, []string{"warning offsetsRemoved"}},
		"offsets removed with their topic": {func(d *diagnosis) { d.event(groups.OffsetsRemoved, minute, 1, true) }, nil},
	},
		describeOffsetsRemoved("g", wording.OffsetChange{From: samplePositions[0], To: -1, Changes: 2, RecordOffset: 31}),
	)
}
