package group

import (
	"github.com/kraftside/kraftside/groups"
	"testing"
)

func TestInstanceIDConflict(t *testing.T) {
	testRule(t, "instanceIdConflict", cases{
		"takeovers":     {func(d *diagnosis) { d.Takeovers = []groups.Takeovers{{Count: 3, Last: now}} }, []string{"warning instanceIdConflict"}},
		"old takeovers": {func(d *diagnosis) { d.Takeovers = []groups.Takeovers{{Count: 9, Last: now - hour}} }, nil},
	},
		describeInstanceIDConflict("pod-0", 8, 13_000, sampleMembers[:1]),
	)
}
