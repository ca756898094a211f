package diagnose

import "testing"

func TestThrottleLeftOver(t *testing.T) {
	testClusterRule(t, throttleLeftOver, clusterCases{
		"two topics": {func(c *testCluster) {
			c.throttle("orders", "*")
			c.throttle("solo", "0:3")
		}, []string{"info throttleLeftOver: the cluster"}},
		"only rates": {func(c *testCluster) { c.throttle("orders", "") }, nil},
		"only replicas": {func(c *testCluster) {
			c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"leader.replication.throttled.replicas","value":"*"}`)
		}, nil},
		"a reassignment": {func(c *testCluster) {
			c.throttle("solo", "0:1")
			c.reassignSolo()
		}, nil},
	})
}
