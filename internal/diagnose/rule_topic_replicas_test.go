package diagnose

import (
	"testing"
)

func TestTopicReplicasMissing(t *testing.T) {
	testClusterRule(t, "topicReplicasMissing", clusterCases{
		"a broker is down": {func(c *testCluster) { c.crash(3) }, []string{
			"critical brokerDown: broker 3", "critical offlinePartitions: the cluster (effect of brokerDown)",
			"warning underReplicated: the cluster (effect of brokerDown)",
			"warning topicReplicasMissing: topic orders (effect of brokerDown)", "critical topicReplicasMissing: topic solo (effect of brokerDown)",
		}},
		"a follower lags": {func(c *testCluster) { c.dropFromISR(1, "orders") }, []string{
			"warning underReplicated: the cluster", "warning topicReplicasMissing: topic orders",
		}},
	})
}
