package cluster_test

import (
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
	"time"
)

func TestUncleanablePartitions(t *testing.T) {
	giveUp := func(partition string) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			c.Logged(1, readings.Log{Uncleanable: []readings.Uncleanable{
				{Partition: partition, At: c.In(0), Exception: "CorruptRecordException: Record is corrupt"},
			}})
		}
	}
	clustertest.CheckRule(t, "uncleanablePartitions", clustertest.Cases{
		"the cleaner gave up": {giveUp("__consumer_offsets-0"), []string{"info uncleanablePartitions: broker 1"}},
		"it has no replica":   {giveUp("solo-0"), nil},
		"the topic is gone":   {giveUp("other-0"), nil},
		"it has restarted": {func(c *clustertest.Cluster) {
			giveUp("orders-0")(c)
			c.Pass(time.Minute)
			c.ComeBack(1, 50)
		}, nil},
	})
}
