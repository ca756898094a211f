package group

import (
	"testing"
)

func TestCommitsOneShort(t *testing.T) {
	testRule(t, "commitsOneShort", cases{
		"one short": {func(d *diagnosis) { d.stall(0, 1, hour); d.stall(1, 1, hour) }, []string{"warning commitsOneShort"}},
	},
		describeCommitsOneShort("g", 3),
	)
}
