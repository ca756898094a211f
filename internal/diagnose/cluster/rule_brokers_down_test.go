package cluster_test

import (
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
)

func TestBrokersDown(t *testing.T) {
	clustertest.CheckRule(t, "brokersDown", clustertest.Cases{
		"two": {func(c *clustertest.Cluster) { c.ShutDown(1); c.Crash(2) }, []string{
			"critical brokersDown: the cluster",
			"critical brokerDown: broker 1 (effect of brokersDown)", "critical brokerDown: broker 2 (effect of brokersDown)",
			"critical underMinIsrPartitions: the cluster (effect of brokersDown)", "warning underReplicated: the cluster (effect of brokersDown)",
		}},
		"all": {func(c *clustertest.Cluster) { c.Crash(1); c.Crash(2); c.Crash(3) }, []string{
			"critical brokersDown: the cluster", "critical brokerDown: broker 1 (effect of brokersDown)",
			"critical brokerDown: broker 2 (effect of brokersDown)", "critical brokerDown: broker 3 (effect of brokersDown)",
			"critical offlinePartitions: the cluster (effect of brokersDown)", "warning underReplicated: the cluster (effect of brokersDown)",
		}},
		"two have started, but are not ready": {func(c *clustertest.Cluster) {
			c.Crash(1)
			c.Crash(2)
			c.Restart(1)
			c.Restart(2)
		}, []string{
			"critical brokersDown: the cluster",
			"critical brokerDown: broker 1 (effect of brokersDown)", "critical brokerDown: broker 2 (effect of brokersDown)",
			"critical underMinIsrPartitions: the cluster (effect of brokersDown)", "warning underReplicated: the cluster (effect of brokersDown)",
		}},
		"the second hosts nothing": {func(c *clustertest.Cluster) {
			c.Metadata(`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":1,"fenced":true}`)
			c.Crash(3)
		}, []string{
			"critical brokerDown: broker 3", "critical offlinePartitions: the cluster (effect of brokerDown)",
			"warning brokerDown: broker 4", "warning underReplicated: the cluster (effect of brokerDown)",
		}},
	})
}
