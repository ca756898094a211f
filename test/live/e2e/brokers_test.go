//go:build e2e && unix

package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/topichash"
)

// rackChanged checks that stopping a broker leaves the hashes unchanged. When the broker returns in another rack, the
// hashes change some time after it registers, once it rejoins a topic's ISR.
func (c *fixture) rackChanged(t *testing.T) {
	keepHash(t, c.groups(), func() { require.NoError(t, c.StopBroker(2)) })
	bump(t, c.groups(), pendingOrStale, func() {
		require.NoError(t, c.StartBroker(2, realkafka.WithRack("rack-9")))
	})
}

// brokerAway checks that a broker restart does not change any hash, although leaders, ISRs and coordinators change
// twice.
func (c *fixture) brokerAway(t *testing.T) {
	keepHash(t, c.groups(), func() {
		require.NoError(t, c.StopBroker(3))
		require.NoError(t, c.StartBroker(3))
	})
}

// leadersElected checks that leader elections do not change any hash.
func (c *fixture) leadersElected(t *testing.T) {
	moved := 0
	keepHash(t, c.groups(), func() {
		for _, topic := range []string{"orders", "in"} {
			details, err := c.admin.ListTopics(within(t), topic)
			require.NoError(t, err)
			for p, d := range details[topic].Partitions {
				if d.Leader == d.Replicas[0] {
					continue
				}
				moved++
				c.electPreferred(t, topic, p)
				eventually(t, "the preferred replica is the leader", func() error {
					if at := c.leader(t, topic, p); at != d.Replicas[0] {
						return fmt.Errorf("broker %d leads %s-%d", at, topic, p)
					}
					return nil
				})
			}
		}
	})
	require.Positive(t, moved, "leaders that moved")
}

// unregistered reproduces a rebalance that seems to have no cause. A broker is unregistered after it has left every
// ISR. No coordinator notices, so the sidecar reports the groups as "stale". An unrelated event finally bumps their
// epochs.
func (c *fixture) unregistered(t *testing.T) {
	keepHash(t, c.groups(), func() {
		c.coordinateAt(t, partitionOf(c.share.id), 2, c.BrokerIDs())
		require.NoError(t, c.StopBroker(1))
	})
	before, marks := settleAll(t, c.groups())
	require.NoError(t, c.UnregisterBroker(within(t), 1))
	at := time.Now()
	for i, g := range c.groups() {
		g.turnsStale(t, marks[i], at)
	}
	throughout(t, 4*heartbeat, "groups stay stale", func() error {
		for _, g := range c.groups() {
			if _, err := g.agrees(t, topichash.Stale); err != nil {
				return err
			}
		}
		return unmoved(c.groups(), before)
	})
	c.coordinatorMovesAlone(t, before)
	c.anotherRestarts(t, before, marks)

	bump(t, c.groups(), pendingOrStale, func() { require.NoError(t, c.StartBroker(1)) })
	keepHash(t, c.groups(), func() {
		c.awaitReplicas(t, partitionOf(c.consumer.id))
		c.awaitReplicas(t, partitionOf(c.share.id))
	})
}

// coordinatorMovesAlone moves the coordinator of one group, whose epoch is bumped although its topics' metadata does
// not change. The other groups stay stale.
func (c *fixture) coordinatorMovesAlone(t *testing.T, before []storedHash) {
	touched, m := c.touched("orders"), c.all.now(c.consumer.id)
	c.moveCoordinator(t, partitionOf(c.consumer.id))
	c.consumer.bumped(t, before[0], m, pendingOrStale)
	require.Equal(t, touched, c.touched("orders"), "the topic must be unchanged since the coordinator moved")
	for i, g := range c.groups()[1:] {
		now, err := g.agrees(t, topichash.Stale)
		require.NoError(t, err)
		require.Equal(t, before[i+1], now)
	}
}

// anotherRestarts restarts a broker that shares partitions with the unregistered one. A group's epoch is bumped if that
// broker is its coordinator or temporarily leaves the ISRs of all its topics. The share group has a different
// coordinator and one topic with no replica on that broker. It therefore stores a mix of fresh and stale topic hashes,
// and stays stale until its coordinator moves too.
func (c *fixture) anotherRestarts(t *testing.T, before []storedHash, marks []mark) {
	settled := c.consumer.settled(t)
	require.NoError(t, c.StopBroker(3))
	require.NoError(t, c.StartBroker(3))
	for i, g := range c.groups() {
		if g == c.static || g == c.streams {
			g.bumped(t, before[i], marks[i], pendingOrStale)
		}
	}
	require.Equal(t, settled, c.consumer.settled(t), "the hash of the group that was no longer stale")

	m := c.all.now(c.share.id)
	var mixed storedHash
	eventually(t, "the share group stores a mix of fresh and stale topic hashes", func() (err error) {
		mixed, err = c.share.agrees(t, topichash.Stale)
		if err == nil && mixed.Hash == before[2].Hash {
			err = fmt.Errorf("the epoch has not been bumped")
		}
		return c.share.explain(err, m)
	})
	m = c.all.now(c.share.id)
	c.moveCoordinator(t, partitionOf(c.share.id))
	c.share.bumped(t, mixed, m, pendingOrStale)
}

// turnsStale waits until the sidecar reports the group's hash as "stale" after a broker was unregistered at the given
// time. It checks that the verdict was first "pending" for a session timeout, which gives the members time to notice
// the change.
func (g *group) turnsStale(t testing.TB, m mark, unregistered time.Time) {
	t.Helper()
	eventually(t, "group "+g.id+" turns stale", func() error {
		_, err := g.agrees(t, topichash.Stale)
		return g.explain(err, m)
	})
	shown := g.w.all.since(g.id, m)
	last := shown[len(shown)-1]
	require.InDelta(t, unregistered.UnixMilli(), last.answer.Since, float64(session.Milliseconds()), "time at which the hash became stale: %s", last)
	for _, s := range shown {
		if s.answer.Verdict != topichash.Pending {
			continue
		}
		window := last.at.Sub(time.UnixMilli(s.answer.Since))
		require.GreaterOrEqual(t, window, session, "expected pending, then stale:\n%s", g.w.all.text(g.id, m))
		require.Less(t, window, session+5*time.Second, "expected pending, then stale:\n%s", g.w.all.text(g.id, m))
	}
}

// touched returns a topic's ID and partition epochs, which change whenever a record modifies the topic.
func (c *fixture) touched(name string) string {
	topic, ok := c.all.View().Image.Topics().ByName(name)
	if !ok {
		return "none"
	}
	out := topic.ID().String()
	for number, p := range topic.Partitions() {
		out += fmt.Sprintf(" %d:%d", number, p.PartitionEpoch)
	}
	return out
}
