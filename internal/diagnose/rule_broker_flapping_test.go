package diagnose

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

// cycle takes a broker down, and brings it back after 20 s for the given time.
func (c *testCluster) cycle(id kafka.NodeID, stop func(kafka.NodeID), restarts bool, uptime time.Duration) {
	stop(id)
	if c.pass(20 * time.Second); restarts {
		c.startAgain(id)
	}
	c.rejoin(id)
	c.pass(uptime)
}

func TestBrokerFlapping(t *testing.T) {
	const catchingUp = "warning underReplicated: the cluster (effect of brokerFlapping)"
	stopsGroups := func(groups ...string) func(*testCluster) {
		return func(c *testCluster) {
			for range 2 {
				c.cycle(2, c.crash, false, 3*time.Minute)
			}
			c.cycle(2, c.crash, false, 0)
			c.Readings.Update(2, func(n *readings.Node) { n.StoppedGroups = groups })
		}
	}
	testClusterRule(t, brokerFlapping, clusterCases{
		"a crash loop": {func(c *testCluster) {
			for range 3 {
				c.cycle(1, c.crash, true, 10*time.Second)
			}
			c.crash(1)
		}, []string{"warning brokerFlapping: broker 1", catchingUp}},
		"restarts of a follower": {func(c *testCluster) {
			c.shutDown(1)
			for incarnation := 50; incarnation < 54; incarnation++ {
				c.pass(20 * time.Second)
				c.comeBack(1, incarnation)
				c.setISR("orders", 1, 2, 3)
				c.pass(10 * time.Second)
				c.fence(1)
			}
		}, []string{"warning brokerFlapping: broker 1", catchingUp}},
		"a crash loop that never becomes ready": {func(c *testCluster) {
			c.crash(1)
			for range 3 {
				c.pass(30 * time.Second)
				c.startAgain(1)
			}
		}, []string{"warning brokerFlapping: broker 1", catchingUp}},
		"a slow crash loop of the only replica, between two crashes": {func(c *testCluster) {
			for range 2 {
				c.cycle(3, c.crash, true, 4*time.Minute)
			}
			c.cycle(3, c.crash, true, 0)
		}, []string{"critical brokerFlapping: broker 3"}},
		"repeated freezes": {func(c *testCluster) {
			for range 2 {
				c.cycle(2, c.crash, false, 3*time.Minute)
			}
			c.cycle(2, c.crash, false, 0)
		}, []string{"warning brokerFlapping: broker 2"}},
		"one group has stopped with it":   {stopsGroups("a"), []string{"warning brokerFlapping: broker 2"}},
		"two groups have stopped with it": {stopsGroups("a", "b"), []string{"critical brokerFlapping: broker 2"}},
		"one group is named twice":        {stopsGroups("a", "a"), []string{"warning brokerFlapping: broker 2"}},
		"a broker that was left alone after its failed starts": {func(c *testCluster) {
			c.crash(1)
			for range 3 {
				c.startAgain(1)
			}
			c.pass(time.Hour)
		}, []string{"warning brokerDown: broker 1", "warning underReplicated: the cluster (effect of brokerDown)"}},
		"a crash loop that has ended": {func(c *testCluster) {
			for range 4 {
				c.cycle(3, c.crash, true, 10*time.Second)
			}
		}, nil},
		"a quick crash loop has ended, which followed another outage": {func(c *testCluster) {
			c.cycle(3, c.crash, true, 7*time.Minute)
			for range 4 {
				c.cycle(3, c.crash, true, 10*time.Second)
			}
		}, nil},
		"a restart after the repair": {func(c *testCluster) {
			for range 3 {
				c.cycle(3, c.crash, true, 10*time.Second)
			}
			c.pass(2 * time.Minute)
			c.cycle(3, c.shutDown, true, 0)
		}, nil},
		"crashes that are far apart": {func(c *testCluster) {
			for range 2 {
				c.cycle(1, c.crash, true, 11*time.Minute)
			}
			c.cycle(1, c.crash, true, 0)
		}, nil},
		"three rolling restarts in a row, as for a new CA": {func(c *testCluster) {
			for range 3 {
				for id := range kafka.NodeID(3) {
					c.cycle(id+1, c.shutDown, true, time.Minute)
				}
			}
		}, nil},
	})
}

// Strimzi restarts each broker to inject the sidecar. In a new cluster, the broker leads no partition then.
func TestCrashLoopDoesNotBeginWithTheRestartOfAFollower(t *testing.T) {
	c := newTestCluster(t)
	c.dropFromISR(2, "orders", kafka.OffsetsTopic)
	c.cycle(2, c.fence, true, 4*time.Minute)
	began := c.Now().UnixMilli()
	for range minRecurrences {
		c.cycle(2, c.crash, true, 10*time.Second)
	}
	e := c.checker().diagnoseCluster().state.Episodes[2]
	require.Len(t, e, minRecurrences)
	assert.InDelta(t, began, e[0].at, 5*second)
}

func TestCrashLoopOfTwoBrokersIsOneProblem(t *testing.T) {
	c := newTestCluster(t)
	began := c.Now().UnixMilli()
	for round := range 5 {
		c.crash(1)
		c.crash(2)
		c.pass(20 * time.Second)
		for _, id := range []kafka.NodeID{1, 2} {
			c.startAgain(id)
			c.rejoin(id)
			c.pass(5 * time.Second)
			if round < minRecurrences-1 {
				continue
			}
			found := c.checker().CheckCluster().Findings
			require.Len(t, found, 1)
			assert.Equal(t, "critical brokersDown: the cluster", outline(&found[0]))
			assert.InDelta(t, began, found[0].Since, 5*second, "the clock does not restart")
		}
	}
}
