package diagnose

import (
	"testing"
)

func TestBrokersDown(t *testing.T) {
	testClusterRule(t, "brokersDown", clusterCases{
		"two": {func(c *testCluster) { c.shutDown(1); c.crash(2) }, []string{
			"critical brokersDown: the cluster",
			"critical brokerDown: broker 1 (effect of brokersDown)", "critical brokerDown: broker 2 (effect of brokersDown)",
			"critical underMinIsrPartitions: the cluster (effect of brokersDown)", "warning underReplicated: the cluster (effect of brokersDown)",
		}},
		"all": {func(c *testCluster) { c.crash(1); c.crash(2); c.crash(3) }, []string{
			"critical brokersDown: the cluster", "critical brokerDown: broker 1 (effect of brokersDown)",
			"critical brokerDown: broker 2 (effect of brokersDown)", "critical brokerDown: broker 3 (effect of brokersDown)",
			"critical offlinePartitions: the cluster (effect of brokersDown)", "warning underReplicated: the cluster (effect of brokersDown)",
		}},
		"two have started, but are not ready": {func(c *testCluster) {
			c.crash(1)
			c.crash(2)
			c.restart(1)
			c.restart(2)
		}, []string{
			"critical brokersDown: the cluster",
			"critical brokerDown: broker 1 (effect of brokersDown)", "critical brokerDown: broker 2 (effect of brokersDown)",
			"critical underMinIsrPartitions: the cluster (effect of brokersDown)", "warning underReplicated: the cluster (effect of brokersDown)",
		}},
		"the second hosts nothing": {func(c *testCluster) {
			c.Metadata(`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":1,"fenced":true}`)
			c.crash(3)
		}, []string{
			"critical brokerDown: broker 3", "critical offlinePartitions: the cluster (effect of brokerDown)",
			"warning brokerDown: broker 4", "warning underReplicated: the cluster (effect of brokerDown)",
		}},
	})
}
