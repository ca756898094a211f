package cluster_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
)

// cycle takes a broker down, and brings it back after 20 s for the given time.
func cycle(c *clustertest.Cluster, id kafka.NodeID, stop func(kafka.NodeID), restarts bool, uptime time.Duration) {
	stop(id)
	if c.Pass(20 * time.Second); restarts {
		c.StartAgain(id)
	}
	c.Rejoin(id)
	c.Pass(uptime)
}

func TestBrokerFlapping(t *testing.T) {
	const catchingUp = "warning underReplicated: the cluster (effect of brokerFlapping)"
	stopsGroups := func(groups ...string) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			for range 2 {
				cycle(c, 2, c.Crash, false, 3*time.Minute)
			}
			cycle(c, 2, c.Crash, false, 0)
			c.Readings.Update(2, func(n *readings.Node) { n.StoppedGroups = groups })
		}
	}
	restarts := func(id kafka.NodeID, times int) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			for range times - 1 {
				cycle(c, id, c.ShutDown, true, 4*time.Minute)
			}
			cycle(c, id, c.ShutDown, true, 0)
		}
	}
	clustertest.CheckRule(t, "brokerFlapping", clustertest.Cases{
		"a crash loop": {func(c *clustertest.Cluster) {
			for range 3 {
				cycle(c, 1, c.Crash, true, 10*time.Second)
			}
			c.Crash(1)
		}, []string{"warning brokerFlapping: broker 1", catchingUp}},
		"restarts of a follower": {func(c *clustertest.Cluster) {
			c.ShutDown(1)
			for incarnation := 50; incarnation < 54; incarnation++ {
				c.Pass(20 * time.Second)
				c.ComeBack(1, incarnation)
				c.SetISR("orders", 1, 2, 3)
				c.Pass(10 * time.Second)
				c.Fence(1)
			}
		}, []string{"warning brokerFlapping: broker 1", catchingUp}},
		"a crash loop that never becomes ready": {func(c *clustertest.Cluster) {
			c.Crash(1)
			for range 3 {
				c.Pass(30 * time.Second)
				c.StartAgain(1)
			}
		}, []string{"warning brokerFlapping: broker 1", catchingUp}},
		"a slow crash loop of the only replica, between two crashes": {func(c *clustertest.Cluster) {
			for range 2 {
				cycle(c, 3, c.Crash, true, 4*time.Minute)
			}
			cycle(c, 3, c.Crash, true, 0)
		}, []string{"critical brokerFlapping: broker 3"}},
		"an operator restarts it three times":       {restarts(1, 3), nil},
		"a probe keeps restarting it":               {restarts(1, 6), []string{"warning brokerFlapping: broker 1"}},
		"the only replica is restarted three times": {restarts(3, 3), []string{"critical brokerFlapping: broker 3"}},
		"it is restarted again before it leads anything": {func(c *clustertest.Cluster) {
			for range 2 {
				cycle(c, 1, c.ShutDown, true, 2*time.Minute)
			}
			c.SetISR("orders", 1, 2, 3)
			cycle(c, 1, c.Fence, true, 0)
		}, nil},
		"two groups have stopped since its first restart": {func(c *clustertest.Cluster) {
			restarts(1, 3)(c)
			c.Readings.Update(1, func(n *readings.Node) { n.StoppedGroups = []string{"a", "b"} })
		}, []string{"critical brokerFlapping: broker 1"}},
		"a crash loop after two restarts": {func(c *clustertest.Cluster) {
			cycle(c, 1, c.ShutDown, true, 2*time.Minute)
			c.ShutDown(1)
			for range 3 {
				c.Pass(30 * time.Second)
				c.StartAgain(1)
			}
		}, []string{"warning brokerFlapping: broker 1", catchingUp}},
		"repeated freezes": {func(c *clustertest.Cluster) {
			for range 2 {
				cycle(c, 2, c.Crash, false, 3*time.Minute)
			}
			cycle(c, 2, c.Crash, false, 0)
		}, []string{"warning brokerFlapping: broker 2"}},
		"one group has stopped with it":   {stopsGroups("a"), []string{"warning brokerFlapping: broker 2"}},
		"two groups have stopped with it": {stopsGroups("a", "b"), []string{"critical brokerFlapping: broker 2"}},
		"one group is named twice":        {stopsGroups("a", "a"), []string{"warning brokerFlapping: broker 2"}},
		"a broker that was left alone after its failed starts": {func(c *clustertest.Cluster) {
			c.Crash(1)
			for range 3 {
				c.StartAgain(1)
			}
			c.Pass(time.Hour)
		}, []string{"warning brokerDown: broker 1", "warning underReplicated: the cluster (effect of brokerDown)"}},
		"a crash loop that has ended": {func(c *clustertest.Cluster) {
			for range 4 {
				cycle(c, 3, c.Crash, true, 10*time.Second)
			}
		}, nil},
		"a quick crash loop has ended, which followed another outage": {func(c *clustertest.Cluster) {
			cycle(c, 3, c.Crash, true, 7*time.Minute)
			for range 4 {
				cycle(c, 3, c.Crash, true, 10*time.Second)
			}
		}, nil},
		"a restart after the repair": {func(c *clustertest.Cluster) {
			for range 3 {
				cycle(c, 3, c.Crash, true, 10*time.Second)
			}
			c.Pass(2 * time.Minute)
			cycle(c, 3, c.ShutDown, true, 0)
		}, nil},
		"crashes that are far apart": {func(c *clustertest.Cluster) {
			for range 2 {
				cycle(c, 1, c.Crash, true, 11*time.Minute)
			}
			cycle(c, 1, c.Crash, true, 0)
		}, nil},
		"three rolling restarts in a row, as for a new CA": {func(c *clustertest.Cluster) {
			for range 3 {
				for id := range kafka.NodeID(3) {
					cycle(c, id+1, c.ShutDown, true, time.Minute)
				}
			}
		}, nil},
	})
}

// Strimzi restarts each broker to inject the sidecar. In a new cluster, the broker leads no partition then.
func TestCrashLoopDoesNotBeginWithTheRestartOfAFollower(t *testing.T) {
	c := clustertest.New(t)
	c.DropFromISR(2, "orders", kafka.OffsetsTopic)
	cycle(c, 2, c.Fence, true, 4*time.Minute)
	began := c.Now().UnixMilli()
	for range engine.MinRecurrences {
		cycle(c, 2, c.Crash, true, 10*time.Second)
	}
	e := c.Checker().ClusterState().Episodes[2]
	require.Len(t, e, engine.MinRecurrences)
	assert.InDelta(t, began, e[0].At, 5*second)
}

func TestCrashLoopOfTwoBrokersIsOneProblem(t *testing.T) {
	c := clustertest.New(t)
	began := c.Now().UnixMilli()
	for round := range 5 {
		c.Crash(1)
		c.Crash(2)
		c.Pass(20 * time.Second)
		for _, id := range []kafka.NodeID{1, 2} {
			c.StartAgain(id)
			c.Rejoin(id)
			c.Pass(5 * time.Second)
			if round < engine.MinRecurrences-1 {
				continue
			}
			found := c.Checker().CheckCluster().Findings
			require.Len(t, found, 1)
			assert.Equal(t, "critical brokersDown: the cluster", clustertest.Outline(&found[0]))
			assert.InDelta(t, began, found[0].Since, 5*second, "the clock does not restart")
		}
	}
}
