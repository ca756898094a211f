package rules

import (
	"testing"

	"github.com/kraftside/kraftside/groups"
)

func TestOffsetsOscillate(t *testing.T) {
	testRule(t, "offsetsOscillate", cases{
		"two writers": {func(d *diagnosis) { d.event(groups.OffsetsRewound, minute, 3, true) }, []string{"warning offsetsOscillate"}},
	})
}
