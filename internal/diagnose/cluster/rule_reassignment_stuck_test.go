package cluster_test

import (
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
)

func TestReassignmentStuck(t *testing.T) {
	stuck := []string{"warning reassignmentStuck: broker 1"}
	reassign := func(isThrottled bool, lag *readings.ReplicaLag) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			if isThrottled {
				c.Throttle("solo", "0:1")
			}
			c.ReassignSolo()
			c.Measured(1, readings.Replicas{Adding: lag})
		}
	}
	clustertest.CheckRule(t, "reassignmentStuck", clustertest.Cases{
		"not measured":              {reassign(true, nil), nil},
		"throttled, and progresses": {reassign(true, clustertest.ReplicaTrend(90_000, 600, 500)), nil},
		"measured too briefly":      {reassign(true, &readings.ReplicaLag{Lag: 9000, Span: 2 * minute, Written: 100}), nil},
		"slower than producers":     {reassign(true, clustertest.ReplicaTrend(9000, 100, 500)), stuck},
		"throttled, and no fetches": {reassign(true, clustertest.ReplicaTrend(9000, 0, 0)), stuck},
		"no fetches":                {reassign(false, clustertest.ReplicaTrend(9000, 0, 0)), stuck},
		"the new replica is required": {func(c *clustertest.Cluster) {
			c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"solo","name":"min.insync.replicas","value":"2"}`)
			reassign(true, clustertest.ReplicaTrend(9000, 100, 500))(c)
		}, []string{"critical reassignmentStuck: broker 1", "critical underMinIsrPartitions: the cluster (effect of reassignmentStuck)"}},
		"it has finished since": {
			func(c *clustertest.Cluster) {
				c.Measured(1, readings.Replicas{Adding: clustertest.ReplicaTrend(9000, 0, 0)})
			}, nil,
		},
	})
}
