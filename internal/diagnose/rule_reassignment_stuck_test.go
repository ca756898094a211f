package diagnose

import (
	"testing"

	"github.com/kraftside/kraftside/internal/facts/readings"
)

func TestReassignmentStuck(t *testing.T) {
	stuck := []string{"warning reassignmentStuck: broker 1"}
	reassign := func(isThrottled bool, lag *readings.ReplicaLag) func(*testCluster) {
		return func(c *testCluster) {
			if isThrottled {
				c.throttle("solo", "0:1")
			}
			c.reassignSolo()
			c.measured(1, readings.Replicas{Adding: lag})
		}
	}
	testClusterRule(t, "reassignmentStuck", clusterCases{
		"not measured":              {reassign(true, nil), nil},
		"throttled, and progresses": {reassign(true, replicaTrend(90_000, 600, 500)), nil},
		"measured too briefly":      {reassign(true, &readings.ReplicaLag{Lag: 9000, Span: 2 * minute, Written: 100}), nil},
		"slower than producers":     {reassign(true, replicaTrend(9000, 100, 500)), stuck},
		"throttled, and no fetches": {reassign(true, replicaTrend(9000, 0, 0)), stuck},
		"no fetches":                {reassign(false, replicaTrend(9000, 0, 0)), stuck},
		"the new replica is required": {func(c *testCluster) {
			c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"solo","name":"min.insync.replicas","value":"2"}`)
			reassign(true, replicaTrend(9000, 100, 500))(c)
		}, []string{"critical reassignmentStuck: broker 1", "critical underMinIsrPartitions: the cluster (effect of reassignmentStuck)"}},
		"it has finished since": {
			func(c *testCluster) { c.measured(1, readings.Replicas{Adding: replicaTrend(9000, 0, 0)}) }, nil,
		},
	})
}
