package diagnose

import (
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
)

func TestBrokerDown(t *testing.T) {
	harmless := []string{"warning brokerDown: broker 2", "warning underReplicated: the cluster (effect of brokerDown)"}
	respondsAfterPoll := func(lasted time.Duration) func(*testCluster) {
		return func(c *testCluster) {
			c.crash(2)
			c.pass(10 * time.Second)
			c.contact(readings.Responds, func(c *readings.Contact) { c.Since = c.At - lasted.Milliseconds() }, 2)
			c.Revise = func(s *ClusterState) {
				stop := s.Stops[2]
				stop.IsExact = false
				s.Stops[2] = stop
			}
		}
	}
	testClusterRule(t, "brokerDown", clusterCases{
		"healthy":        {func(*testCluster) {}, nil},
		"crashed":        {func(c *testCluster) { c.crash(2) }, harmless},
		"shut down":      {func(c *testCluster) { c.shutDown(2) }, harmless},
		"starting again": {func(c *testCluster) { c.crash(2); c.restart(2) }, harmless},
		"it led nothing": {func(c *testCluster) { c.dropFromISR(2, "orders", "__consumer_offsets"); c.crash(2) }, harmless},
		"it only followed": {func(c *testCluster) {
			c.dropFromISR(2, "orders", "__consumer_offsets")
			c.setISR("orders", 1, 2, 3)
			c.setISR("__consumer_offsets", 1, 2, 3)
			c.fence(2)
		}, harmless},
		"it has exited": {func(c *testCluster) { c.crash(2); c.contact(readings.Refuses, nil, 2) }, harmless},
		"it is frozen":  {func(c *testCluster) { c.crash(2); c.contact(readings.Hangs, nil, 2) }, harmless},
		"a new process holds its port": {func(c *testCluster) {
			c.crash(2)
			c.contact(readings.Hangs, func(c *readings.Contact) { c.HasRefused = true }, 2)
		}, harmless},
		"a running broker refuses too":             {func(c *testCluster) { c.crash(2); c.contact(readings.Refuses, nil, 1, 2) }, harmless},
		"its proxy completes the handshake":        {func(c *testCluster) { c.crash(2); c.contact(readings.Accepts, nil, 2) }, harmless},
		"it is cut off":                            {func(c *testCluster) { c.crash(2); c.contact(readings.Responds, nil, 2) }, harmless},
		"polled, and it has just begun to respond": {respondsAfterPoll(12 * time.Second), harmless},
		"polled, and it is cut off":                {respondsAfterPoll(untilChecked), harmless},
		"its address never worked":                 {func(c *testCluster) { c.crash(2); c.contact(readings.Refuses, neverWorked, 2) }, harmless},
		"it has the only replica": {func(c *testCluster) { c.crash(3) }, []string{
			"critical brokerDown: broker 3", "critical offlinePartitions: the cluster (effect of brokerDown)",
			"warning underReplicated: the cluster (effect of brokerDown)",
		}},
		"a partition is offline for another reason": {func(c *testCluster) { c.dropFromISR(3, "solo"); c.crash(2) }, []string{
			"critical offlinePartitions: the cluster", "warning brokerDown: broker 2",
			"warning underReplicated: the cluster (effect of offlinePartitions)",
		}},
	})
}
