package rules

import (
	"testing"

	"github.com/kraftside/kraftside/groups"
)

func TestPartitionsUnassigned(t *testing.T) {
	testRule(t, "partitionsUnassigned", cases{
		"share partitions are being initialized": {func(d *diagnosis) {
			d.Type, d.Classic, d.Members[1].Assigned, d.rebalances[0].StartedAt = groups.Share, nil, nil, now-second
		}, nil},
		"unassigned partition explains the stall": {
			func(d *diagnosis) { d.Members[1].Assigned = nil; d.stall(1, 9, hour) }, []string{"critical partitionsUnassigned"},
		},
		"unassigned partition has a short stall": {
			func(d *diagnosis) { d.Members[1].Assigned = nil; d.stall(1, 9, minute) }, []string{"warning partitionsUnassigned"},
		},
		"partition in a cooperative handover": {func(d *diagnosis) {
			d.Members[1].Assigned, d.Members[1].Classic.Owned, d.rebalances[0].Unfinished = nil, orders(1), true
		}, nil},
	},
		describePartitionsUnassigned("g", samplePartitions),
		describePartitionsUndiscovered("g", samplePartitions, "kafka-go discovers new partitions only if WatchPartitionChanges is enabled", true),
		describePartitionsUndiscovered("g", samplePartitions, "the client discovers new partitions when it refreshes its metadata", false),
	)
}
