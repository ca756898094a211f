package group

import (
	"github.com/kraftside/kraftside/groups"
	"testing"
)

func TestOffsetOutOfRange(t *testing.T) {
	invalidate := func(to, distance int64) func(*diagnosis) {
		return func(d *diagnosis) {
			d.event(groups.OffsetsInvalidated, 10*minute, 1, true)
			d.events[0].To, d.events[0].Distance = to, distance
		}
	}
	testRule(t, "offsetOutOfRange", cases{
		"has resumed further ahead": {invalidate(520, 500), []string{"critical offsetOutOfRange"}},
		"has been reset, as advised": {func(d *diagnosis) {
			invalidate(520, 500)(d)
			d.event(groups.OffsetsRewound, 6*minute, 1, false)
		}, []string{"info offsetOutOfRange", "info offsetsRewound"}},
		"has not resumed":          {invalidate(-1, 0), []string{"warning offsetOutOfRange"}},
		"has resumed further back": {invalidate(3, 0), []string{"info offsetOutOfRange"}},
	})
}
