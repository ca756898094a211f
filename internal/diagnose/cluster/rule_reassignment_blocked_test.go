package cluster_test

import (
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
)

func TestReassignmentBlocked(t *testing.T) {
	reassign := func(c *clustertest.Cluster) {
		c.Metadata(`PartitionChangeRecord {"topicId":"$2","partitionId":0,"replicas":[3,4],"addingReplicas":[4],"directories":["$103","$104"]}`)
	}
	clustertest.CheckRule(t, "reassignmentBlocked", clustertest.Cases{
		"to an unregistered broker": {reassign, []string{"warning reassignmentBlocked: the cluster"}},
		"to a broker that is down": {func(c *clustertest.Cluster) {
			c.Metadata(`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":1,"fenced":true}`)
			reassign(c)
		}, []string{"warning brokerDown: broker 4", "warning reassignmentBlocked: the cluster"}},
	})
}
