package cluster_test

import (
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
)

func TestThrottleLeftOver(t *testing.T) {
	clustertest.CheckRule(t, "throttleLeftOver", clustertest.Cases{
		"two topics": {func(c *clustertest.Cluster) {
			c.Throttle("orders", "*")
			c.Throttle("solo", "0:3")
		}, []string{"info throttleLeftOver: the cluster"}},
		"only rates": {func(c *clustertest.Cluster) { c.Throttle("orders", "") }, nil},
		"only replicas": {func(c *clustertest.Cluster) {
			c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"leader.replication.throttled.replicas","value":"*"}`)
		}, nil},
		"a reassignment": {func(c *clustertest.Cluster) {
			c.Throttle("solo", "0:1")
			c.ReassignSolo()
		}, nil},
	})
}
