package group

import (
	"github.com/kraftside/kraftside/groups"
	"testing"
)

func TestOffsetsOscillate(t *testing.T) {
	testRule(t, "offsetsOscillate", cases{
		"two writers": {func(d *diagnosis) { d.event(groups.OffsetsRewound, minute, 3, true) }, []string{"warning offsetsOscillate"}},
		"repaired":    {func(d *diagnosis) { d.event(groups.OffsetsRewound, 6*minute, 14, true) }, []string{"info offsetsOscillate"}},
		"queued commits in any order": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, minute, 3, true)
			d.events[0].First = d.events[0].Last - 60
		}, []string{"info offsetsOscillate"}},
		"a second writer that commits every 4 min is late": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, 330*second, 3, true)
			d.events[0].First = d.events[0].Last - 8*minute
		}, []string{"warning offsetsOscillate"}},
		"a second writer that runs every 10 min": {func(d *diagnosis) {
			d.event(groups.OffsetsRewound, 19*minute, 3, true)
			d.event(groups.OffsetsRewound, 9*minute, 3, true)
		}, []string{"warning offsetsOscillate"}},
	})
}
