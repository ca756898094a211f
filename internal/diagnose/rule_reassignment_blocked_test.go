package diagnose

import (
	"testing"
)

func TestReassignmentBlocked(t *testing.T) {
	reassign := func(c *testCluster) {
		c.Metadata(`PartitionChangeRecord {"topicId":"$2","partitionId":0,"replicas":[3,4],"addingReplicas":[4],"directories":["$103","$104"]}`)
	}
	testClusterRule(t, reassignmentBlocked, clusterCases{
		"to an unregistered broker": {reassign, []string{"warning reassignmentBlocked: the cluster"}},
		"to a broker that is down": {func(c *testCluster) {
			c.Metadata(`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":1,"fenced":true}`)
			reassign(c)
		}, []string{"warning brokerDown: broker 4", "warning reassignmentBlocked: the cluster"}},
	})
}
