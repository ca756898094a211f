package cluster_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
)

func TestReplicaLagging(t *testing.T) {
	blamed := []string{"warning replicaLagging: broker 3", "warning underReplicated: the cluster (effect of replicaLagging)"}
	drop := func(c *clustertest.Cluster) {
		c.SetISR("orders", 2, 1)
		c.SetISR(kafka.OffsetsTopic, 1, 2)
	}
	restart := func(c *clustertest.Cluster) {
		c.ShutDown(3)
		c.ComeBack(3, 50)
		c.Metadata(`PartitionChangeRecord {"topicId":"$2","partitionId":0,"leader":3}`)
	}
	withTrend := func(change func(*clustertest.Cluster), lag *readings.ReplicaLag) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			change(c)
			c.Measured(3, readings.Replicas{Lagging: lag})
		}
	}
	clustertest.CheckRule(t, "replicaLagging", clustertest.Cases{
		"under two leaders":         {drop, blamed},
		"under one leader":          {func(c *clustertest.Cluster) { c.SetISR("orders", 2, 1) }, []string{"warning underReplicated: the cluster"}},
		"measured once":             {withTrend(drop, &readings.ReplicaLag{Lag: 800}), blamed},
		"it falls further behind":   {withTrend(drop, clustertest.ReplicaTrend(9000, 100, 500)), blamed},
		"it copies nothing":         {withTrend(restart, clustertest.ReplicaTrend(9000, 0, 500)), blamed},
		"catching up after restart": {withTrend(restart, clustertest.ReplicaTrend(9000, 5000, 500)), blamed},
		"the next broker restarts": {func(c *clustertest.Cluster) {
			c.Metadata(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"min.insync.replicas","value":"1"}`,
				`PartitionChangeRecord {"topicId":"$1","partitionId":0,"replicas":[2,3],"isr":[2,3],"directories":["$102","$103"]}`)
			restart(c)
			c.SetISR(kafka.OffsetsTopic, 1, 2, 3)
			c.ShutDown(1)
		}, []string{"warning brokerDown: broker 1", "warning underReplicated: the cluster (effect of brokerDown)"}},
		"a leftover throttle": {func(c *clustertest.Cluster) {
			c.Throttle("orders", "*")
			restart(c)
			c.SetISR(kafka.OffsetsTopic, 1, 2, 3)
			c.Pass(time.Hour)
		}, append(blamed[:2:2], "info throttleLeftOver: the cluster (effect of replicaLagging)")},
		"a throttle on other replicas": {func(c *clustertest.Cluster) {
			c.Throttle("orders", "0:1, 1:3")
			c.Throttle(kafka.OffsetsTopic, "*")
			drop(c)
		}, append(blamed[:2:2], "info throttleLeftOver: the cluster")},
		"a throttle during a reassignment": {func(c *clustertest.Cluster) {
			c.Throttle("orders", "0:1, 0:3")
			c.Metadata(`RegisterBrokerRecord {"brokerId":4,"brokerEpoch":1,"rack":null,"fenced":false,"logDirs":["$104"]}`,
				`PartitionChangeRecord {"topicId":"$1","partitionId":0,"replicas":[2,3,1,4],"addingReplicas":[4],"directories":["$102","$103","$101","$104"]}`)
			c.SetISR("orders", 2, 1)
		}, blamed},
	})
}

func TestOnlyARoutineCatchUpDelaysTheIncident(t *testing.T) {
	restart := func(c *clustertest.Cluster) {
		c.ShutDown(3)
		c.ComeBack(3, 50)
		c.Metadata(`PartitionChangeRecord {"topicId":"$2","partitionId":0,"leader":3}`)
	}
	for name, s := range map[string]struct {
		change     func(*clustertest.Cluster)
		isIncident bool
	}{
		"after a restart": {restart, false},
		"under a throttle": {func(c *clustertest.Cluster) {
			c.Throttle("orders", "*")
			restart(c)
			c.SetISR(kafka.OffsetsTopic, 1, 2, 3)
		}, true},
		"without a restart": {func(c *clustertest.Cluster) {
			c.SetISR("orders", 2, 1)
			c.SetISR(kafka.OffsetsTopic, 1, 2)
		}, true},
	} {
		c := clustertest.New(t)
		s.change(c)
		for range 12 {
			c.Pass(30 * time.Second)
			c.Checker().ObserveCluster()
		}
		assert.Equal(t, s.isIncident, len(c.View().Incidents.About(subject.OfBroker(3))) > 0, name)
	}
}
