package topic_test

import (
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
)

func TestTopicReplicasMissing(t *testing.T) {
	clustertest.CheckRule(t, "topicReplicasMissing", clustertest.Cases{
		"a broker is down": {func(c *clustertest.Cluster) { c.Crash(3) }, []string{
			"critical brokerDown: broker 3", "critical offlinePartitions: the cluster (effect of brokerDown)",
			"warning underReplicated: the cluster (effect of brokerDown)",
			"warning topicReplicasMissing: topic orders (effect of brokerDown)", "critical topicReplicasMissing: topic solo (effect of brokerDown)",
		}},
		"a follower lags": {func(c *clustertest.Cluster) { c.DropFromISR(1, "orders") }, []string{
			"warning underReplicated: the cluster", "warning topicReplicasMissing: topic orders",
		}},
	})
}
