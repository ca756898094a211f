package cluster_test

import (
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"testing"
	"time"
)

func TestLeaderUnreachable(t *testing.T) {
	blamed := []string{
		"critical leaderUnreachable: broker 2", "critical underMinIsrPartitions: the cluster (effect of leaderUnreachable)",
		"warning underReplicated: the cluster (effect of leaderUnreachable)",
	}
	unattributed := []string{"critical underMinIsrPartitions: the cluster", "warning underReplicated: the cluster (effect of underMinIsrPartitions)"}
	clustertest.CheckRule(t, "leaderUnreachable", clustertest.Cases{
		"healthy":             {func(*clustertest.Cluster) {}, nil},
		"both followers left": {func(c *clustertest.Cluster) { c.SetISR("orders", 2) }, blamed},
		"its followers log errors about it": {func(c *clustertest.Cluster) {
			c.SetISR("orders", 2)
			logsFromNowOn(c, 1, 2)
			logsFromNowOn(c, 3, 2)
		}, blamed},
		"it is cut off in both directions": {func(c *clustertest.Cluster) {
			c.SetISR("orders", 2)
			c.SetISR(kafka.OffsetsTopic, 1, 3)
		}, blamed},
		"its listener changed two restarts and a day ago": {func(c *clustertest.Cluster) {
			for i, port := range []int{9091, 9191, 9191} {
				c.ComeBack(2, 50+i, port)
				c.Pass(12 * time.Hour)
			}
			c.Metadata(`ConfigRecord {"resourceType":4,"resourceName":"3","name":"num.io.threads","value":"4"}`)
			c.SetISR("orders", 2)
		}, blamed},
		"no follower is in sync anywhere": {func(c *clustertest.Cluster) {
			c.SetISR("orders", 2)
			c.SetISR(kafka.OffsetsTopic, 1)
		}, unattributed},
		"both followers have just restarted": {func(c *clustertest.Cluster) {
			for _, id := range []kafka.NodeID{1, 3} {
				c.Crash(id)
				c.ComeBack(id, 50)
			}
			c.SetISR(kafka.OffsetsTopic, 2, 1, 3)
			c.Metadata(`PartitionChangeRecord {"topicId":"$2","partitionId":0,"leader":3}`, `PartitionChangeRecord {"topicId":"$9","partitionId":0,"leader":1}`)
		}, []string{
			"critical replicaLagging: broker 1", "critical replicaLagging: broker 3",
			"critical underMinIsrPartitions: the cluster (effect of replicaLagging)", "warning underReplicated: the cluster (effect of replicaLagging)",
		}},
	})
}
