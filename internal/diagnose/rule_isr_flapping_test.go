package diagnose

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
)

// flap shrinks ISRs several times, and restores them after 20 s.
func (c *testCluster) flap(times int, every time.Duration, isrs map[string][]int) {
	for range times {
		c.pass(every - 20*time.Second)
		for topic, isr := range isrs {
			c.setISR(topic, isr...)
		}
		c.pass(20 * time.Second)
		for topic := range isrs {
			c.setISR(topic, 1, 2, 3)
		}
	}
}

func TestISRFlapping(t *testing.T) {
	follower, leader := map[string][]int{"orders": {2, 1}, kafka.OffsetsTopic: {1, 2}}, map[string][]int{"orders": {2}}
	testClusterRule(t, "isrFlapping", clusterCases{
		"a follower": {func(c *testCluster) { c.flap(3, time.Minute, follower) }, []string{"warning isrFlapping: broker 3"}},
		"a leader":   {func(c *testCluster) { c.flap(4, time.Minute, leader) }, []string{"critical isrFlapping: broker 2"}},
		"one link": {
			func(c *testCluster) { c.flap(3, time.Minute, map[string][]int{"orders": {2, 1}}) }, []string{"warning isrFlapping: broker 3"},
		},
		"twice":  {func(c *testCluster) { c.flap(2, time.Minute, follower) }, nil},
		"rarely": {func(c *testCluster) { c.flap(5, 11*time.Minute, follower) }, nil},
		"it has stopped": {func(c *testCluster) {
			c.flap(5, time.Minute, follower)
			c.pass(6 * time.Minute)
		}, nil},
		"it was restarted": {func(c *testCluster) {
			c.flap(5, time.Minute, leader)
			c.shutDown(2)
			c.comeBack(2, 50)
			c.setISR("orders", 1, 2, 3)
			c.setISR(kafka.OffsetsTopic, 1, 2, 3)
		}, nil},
		"it is out of sync now": {func(c *testCluster) {
			c.flap(2, time.Minute, leader)
			c.setISR("orders", 2)
		}, []string{
			"critical isrFlapping: broker 2", "critical leaderUnreachable: broker 2 (effect of isrFlapping)",
			"critical underMinIsrPartitions: the cluster (effect of isrFlapping)", "warning underReplicated: the cluster (effect of isrFlapping)",
		}},
	})
}

func TestISRFlappingKeepsItsStart(t *testing.T) {
	c := newTestCluster(t)
	first := c.Now().Add(40 * time.Second).UnixMilli()
	c.flap(2, time.Minute, map[string][]int{"orders": {2}})
	for range 20 {
		c.flap(1, 4*time.Minute, map[string][]int{"orders": {2}})
		found := c.checker().CheckCluster().Findings
		require.Len(t, found, 1)
		require.InDelta(t, first, found[0].Since, second)
	}
}
