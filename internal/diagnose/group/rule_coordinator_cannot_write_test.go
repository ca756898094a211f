package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/pipeline"
	"testing"
)

func TestCoordinatorCannotWrite(t *testing.T) {
	c := newCluster(t)
	c.Metadata(
		`PartitionRecord {"topicId":"$9","partitionId":1,"replicas":[1,2],"isr":[1],"leader":1}`,
		`PartitionRecord {"topicId":"$9","partitionId":2,"replicas":[1,2],"isr":[1,2],"leader":1}`,
		`ConfigRecord {"resourceType":2,"resourceName":"__consumer_offsets","name":"min.insync.replicas","value":"2"}`,
	)
	storeIn := func(d *diagnosis, partition int32) {
		d.Partition, d.Topics = partition, c.View().Image.Topics()
		d.Availability = engine.NewAvailability(brokerconfig.Configs{Log: c.View().Image.Configs()})
	}
	testRule(t, "coordinatorCannotWrite", cases{
		"a follower has just lagged": {func(d *diagnosis) {
			d.replication.Stalls = []pipeline.ReplicationStall{{Follower: 2, Until: now - second}}
			d.resize(10*second, 2)
		}, nil},
		"below min ISR":                      {func(d *diagnosis) { storeIn(d, 1) }, []string{"critical coordinatorCannotWrite"}},
		"explains a stall":                   {func(d *diagnosis) { storeIn(d, 1); d.stall(0, 9, hour) }, []string{"critical coordinatorCannotWrite"}},
		"another partition is below min ISR": {func(d *diagnosis) { storeIn(d, 2) }, nil},
	})
}
