package diagnose

import (
	"testing"
)

func TestOfflinePartitions(t *testing.T) {
	testClusterRule(t, offlinePartitions, clusterCases{
		"all brokers are up": {func(c *testCluster) { c.dropFromISR(3, "solo") }, []string{"critical offlinePartitions: the cluster"}},
	})
}

func TestUnderMinISRPartitions(t *testing.T) {
	testClusterRule(t, underMinISRPartitions, clusterCases{
		"a new replica is required": {func(c *testCluster) {
			c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"solo","name":"min.insync.replicas","value":"2"}`)
			c.reassignSolo()
		}, []string{"critical underMinIsrPartitions: the cluster"}},
		"two followers lag": {func(c *testCluster) {
			c.dropFromISR(1, "orders", "__consumer_offsets")
			c.dropFromISR(3, "orders", "__consumer_offsets")
		}, []string{"critical underMinIsrPartitions: the cluster", "warning underReplicated: the cluster (effect of underMinIsrPartitions)"}},
	})
}

func TestUnderReplicated(t *testing.T) {
	testClusterRule(t, underReplicated, clusterCases{
		"one follower lags": {func(c *testCluster) { c.dropFromISR(1, "orders") }, []string{"warning underReplicated: the cluster"}},
	})
}
