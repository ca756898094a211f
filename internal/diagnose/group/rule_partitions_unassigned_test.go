package group

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"testing"
	"time"
)

func TestPartitionsUnassigned(t *testing.T) {
	added := func(ago int64, objective time.Duration) func(*diagnosis) {
		return func(d *diagnosis) {
			u := d.uncommit(1)
			d.Members[1].Assigned, d.settings.MaxLag, u.Messages, u.FilledAt = nil, objective, 9, now-ago
			d.changeOrders(delta.PartitionsAdded, ago)
		}
	}
	testRule(t, "partitionsUnassigned", cases{
		"new partition, before the metadata refresh": {added(4*minute, 0), []string{"warning partitionsUnassigned"}},
		"new partition, after the metadata refresh":  {added(6*minute, 0), []string{"critical partitionsUnassigned"}},
		"new partition that misses the objective":    {added(4*minute, time.Minute), []string{"critical partitionsUnassigned"}},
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
