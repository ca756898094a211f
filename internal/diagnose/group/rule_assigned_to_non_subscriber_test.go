package group

import (
	"testing"
)

func TestAssignedToNonSubscriber(t *testing.T) {
	testRule(t, "assignedToNonSubscriber", cases{
		"assigned to a non-subscriber": {
			func(d *diagnosis) { d.Members[1].SubscribedTopics = []string{"thin"} }, []string{"critical assignedToNonSubscriber"},
		},
	},
		describeAssignedToNonSubscriber("g", samplePartitions, sampleMembers),
	)
}
