package cluster_test

import (
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
	"time"
)

func TestBrokerDown(t *testing.T) {
	harmless := []string{"warning brokerDown: broker 2", "warning underReplicated: the cluster (effect of brokerDown)"}
	respondsAfterPoll := func(lasted time.Duration) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			c.Crash(2)
			c.Pass(10 * time.Second)
			c.Contact(readings.Responds, func(c *readings.Contact) { c.Since = c.At - lasted.Milliseconds() }, 2)
			c.Revise = func(s *cluster.State) {
				stop := s.Stops[2]
				stop.IsExact = false
				s.Stops[2] = stop
			}
		}
	}
	clustertest.CheckRule(t, "brokerDown", clustertest.Cases{
		"healthy":        {func(*clustertest.Cluster) {}, nil},
		"crashed":        {func(c *clustertest.Cluster) { c.Crash(2) }, harmless},
		"shut down":      {func(c *clustertest.Cluster) { c.ShutDown(2) }, harmless},
		"starting again": {func(c *clustertest.Cluster) { c.Crash(2); c.Restart(2) }, harmless},
		"it led nothing": {func(c *clustertest.Cluster) { c.DropFromISR(2, "orders", "__consumer_offsets"); c.Crash(2) }, harmless},
		"it only followed": {func(c *clustertest.Cluster) {
			c.DropFromISR(2, "orders", "__consumer_offsets")
			c.SetISR("orders", 1, 2, 3)
			c.SetISR("__consumer_offsets", 1, 2, 3)
			c.Fence(2)
		}, harmless},
		"it has exited": {func(c *clustertest.Cluster) { c.Crash(2); c.Contact(readings.Refuses, nil, 2) }, harmless},
		"it is frozen":  {func(c *clustertest.Cluster) { c.Crash(2); c.Contact(readings.Hangs, nil, 2) }, harmless},
		"a new process holds its port": {func(c *clustertest.Cluster) {
			c.Crash(2)
			c.Contact(readings.Hangs, func(c *readings.Contact) { c.HasRefused = true }, 2)
		}, harmless},
		"a running broker refuses too":             {func(c *clustertest.Cluster) { c.Crash(2); c.Contact(readings.Refuses, nil, 1, 2) }, harmless},
		"its proxy completes the handshake":        {func(c *clustertest.Cluster) { c.Crash(2); c.Contact(readings.Accepts, nil, 2) }, harmless},
		"it is cut off":                            {func(c *clustertest.Cluster) { c.Crash(2); c.Contact(readings.Responds, nil, 2) }, harmless},
		"polled, and it has just begun to respond": {respondsAfterPoll(12 * time.Second), harmless},
		"polled, and it is cut off":                {respondsAfterPoll(clustertest.UntilChecked), harmless},
		"its address never worked":                 {func(c *clustertest.Cluster) { c.Crash(2); c.Contact(readings.Refuses, clustertest.NeverWorked, 2) }, harmless},
		"it has the only replica": {func(c *clustertest.Cluster) { c.Crash(3) }, []string{
			"critical brokerDown: broker 3", "critical offlinePartitions: the cluster (effect of brokerDown)",
			"warning underReplicated: the cluster (effect of brokerDown)",
		}},
		"a partition is offline for another reason": {func(c *clustertest.Cluster) { c.DropFromISR(3, "solo"); c.Crash(2) }, []string{
			"critical offlinePartitions: the cluster", "warning brokerDown: broker 2",
			"warning underReplicated: the cluster (effect of offlinePartitions)",
		}},
	})
}
