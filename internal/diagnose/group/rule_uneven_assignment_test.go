package group

import (
	"testing"
)

func TestUnevenAssignment(t *testing.T) {
	testRule(t, "unevenAssignment", cases{
		"one member has everything": {
			func(d *diagnosis) { d.Members[0].Assigned, d.Members[1].Assigned = orders(0, 1), nil }, []string{"info unevenAssignment"},
		},
	},
		describeUnevenAssignment("g", 2, 3, 6, "range"),
		describeUnevenAssignment("g", 1, 3, 2, "custom"),
	)
}
