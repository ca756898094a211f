package rules

import (
	"fmt"
	"testing"
)

func TestLogDirectoryOffline(t *testing.T) {
	loseDisk := func(c *testCluster, broker int) {
		c.Metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"logDirs":["$200"]}`, broker))
	}
	testClusterRule(t, "logDirectoryOffline", clusterCases{
		"other replicas remain": {func(c *testCluster) { loseDisk(c, 1); c.dropFromISR(1, "orders") }, []string{
			"warning logDirectoryOffline: the cluster", "warning underReplicated: the cluster (effect of logDirectoryOffline)",
		}},
		"the only replica": {func(c *testCluster) { loseDisk(c, 3); c.dropFromISR(3, "solo") }, []string{
			"critical logDirectoryOffline: the cluster", "critical offlinePartitions: the cluster (effect of logDirectoryOffline)",
		}},
	})
}
