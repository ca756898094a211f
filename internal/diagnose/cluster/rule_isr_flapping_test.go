package cluster_test

import (
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/stretchr/testify/require"
	"testing"
	"time"
)

// flap shrinks ISRs several times, and restores them after 20 s.
func flap(c *clustertest.Cluster, times int, every time.Duration, isrs map[string][]int) {
	for range times {
		c.Pass(every - 20*time.Second)
		for topic, isr := range isrs {
			c.SetISR(topic, isr...)
		}
		c.Pass(20 * time.Second)
		for topic := range isrs {
			c.SetISR(topic, 1, 2, 3)
		}
	}
}

func TestISRFlapping(t *testing.T) {
	follower, leader := map[string][]int{"orders": {2, 1}, kafka.OffsetsTopic: {1, 2}}, map[string][]int{"orders": {2}}
	clustertest.CheckRule(t, "isrFlapping", clustertest.Cases{
		"a follower": {func(c *clustertest.Cluster) { flap(c, 3, time.Minute, follower) }, []string{"warning isrFlapping: broker 3"}},
		"a leader":   {func(c *clustertest.Cluster) { flap(c, 4, time.Minute, leader) }, []string{"critical isrFlapping: broker 2"}},
		"one link": {
			func(c *clustertest.Cluster) { flap(c, 3, time.Minute, map[string][]int{"orders": {2, 1}}) }, []string{"warning isrFlapping: broker 3"},
		},
		"twice":  {func(c *clustertest.Cluster) { flap(c, 2, time.Minute, follower) }, nil},
		"rarely": {func(c *clustertest.Cluster) { flap(c, 5, 11*time.Minute, follower) }, nil},
		"it has stopped": {func(c *clustertest.Cluster) {
			flap(c, 5, time.Minute, follower)
			c.Pass(6 * time.Minute)
		}, nil},
		"it was restarted": {func(c *clustertest.Cluster) {
			flap(c, 5, time.Minute, leader)
			c.ShutDown(2)
			c.ComeBack(2, 50)
			c.SetISR("orders", 1, 2, 3)
			c.SetISR(kafka.OffsetsTopic, 1, 2, 3)
		}, nil},
		"it is out of sync now": {func(c *clustertest.Cluster) {
			flap(c, 2, time.Minute, leader)
			c.SetISR("orders", 2)
		}, []string{
			"critical isrFlapping: broker 2", "critical leaderUnreachable: broker 2 (effect of isrFlapping)",
			"critical underMinIsrPartitions: the cluster (effect of isrFlapping)", "warning underReplicated: the cluster (effect of isrFlapping)",
		}},
	})
}

func TestISRFlappingKeepsItsStart(t *testing.T) {
	c := clustertest.New(t)
	first := c.Now().Add(40 * time.Second).UnixMilli()
	flap(c, 2, time.Minute, map[string][]int{"orders": {2}})
	for range 20 {
		flap(c, 1, 4*time.Minute, map[string][]int{"orders": {2}})
		found := c.Checker().CheckCluster().Findings
		require.Len(t, found, 1)
		require.InDelta(t, first, found[0].Since, second)
	}
}
