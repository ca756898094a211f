package cluster_test

import (
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
)

func TestOfflinePartitions(t *testing.T) {
	clustertest.CheckRule(t, "offlinePartitions", clustertest.Cases{
		"all brokers are up": {func(c *clustertest.Cluster) { c.DropFromISR(3, "solo") }, []string{"critical offlinePartitions: the cluster"}},
	})
}

func TestUnderMinISRPartitions(t *testing.T) {
	clustertest.CheckRule(t, "underMinIsrPartitions", clustertest.Cases{
		"a new replica is required": {func(c *clustertest.Cluster) {
			c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"solo","name":"min.insync.replicas","value":"2"}`)
			c.ReassignSolo()
		}, []string{"critical underMinIsrPartitions: the cluster"}},
		"two followers lag": {func(c *clustertest.Cluster) {
			c.DropFromISR(1, "orders", "__consumer_offsets")
			c.DropFromISR(3, "orders", "__consumer_offsets")
		}, []string{"critical underMinIsrPartitions: the cluster", "warning underReplicated: the cluster (effect of underMinIsrPartitions)"}},
	})
}

func TestUnderReplicated(t *testing.T) {
	clustertest.CheckRule(t, "underReplicated", clustertest.Cases{
		"one follower lags": {func(c *clustertest.Cluster) { c.DropFromISR(1, "orders") }, []string{"warning underReplicated: the cluster"}},
	})
}
