package diagnose

import (
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
)

func TestUncleanablePartitions(t *testing.T) {
	giveUp := func(partition string) func(*testCluster) {
		return func(c *testCluster) {
			c.logged(1, readings.Log{Uncleanable: []readings.Uncleanable{
				{Partition: partition, At: c.in(0), Exception: "CorruptRecordException: Record is corrupt"},
			}})
		}
	}
	testClusterRule(t, "uncleanablePartitions", clusterCases{
		"the cleaner gave up": {giveUp("__consumer_offsets-0"), []string{"info uncleanablePartitions: broker 1"}},
		"it has no replica":   {giveUp("solo-0"), nil},
		"the topic is gone":   {giveUp("other-0"), nil},
		"it has restarted": {func(c *testCluster) {
			giveUp("orders-0")(c)
			c.pass(time.Minute)
			c.comeBack(1, 50)
		}, nil},
	})
}
