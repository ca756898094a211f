//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/topichash"
)

// topicCreated creates a topic that groups already subscribe to.
func (c *fixture) topicCreated(t *testing.T) {
	bump(t, []*group{c.consumer, c.share}, onlyPending, func() { c.create(t, "late", []int32{1}, []int32{2}) })
}

func (c *fixture) partitionsAdded(t *testing.T) {
	bump(t, []*group{c.consumer, c.static, c.share}, onlyPending, func() { c.addPartition(t, "orders", 2, 1) })
	bump(t, []*group{c.streams}, onlyPending, func() { c.addPartition(t, "in", 3, 1) })
}

// topicRecreated checks that a re-created topic has a new ID, and therefore a different hash.
func (c *fixture) topicRecreated(t *testing.T) {
	groups := []*group{c.consumer, c.share}
	first, _ := settleAll(t, groups)
	bump(t, groups, onlyPending, func() { c.delete(t, "late") })
	bump(t, groups, onlyPending, func() { c.create(t, "late", []int32{1}, []int32{2}) })
	second, marks := settleAll(t, groups)
	// Repeat, without waiting for the groups in between.
	c.delete(t, "late")
	c.create(t, "late", []int32{1}, []int32{2})
	for i, g := range groups {
		g.bumped(t, second[i], marks[i], onlyPending)
		if now := g.settled(t); now.Hash == first[i].Hash {
			t.Errorf("the topic hash did not change with the topic ID: %s", now)
		}
	}
}

// reassigned checks the hashes at both steps of a reassignment. The partition first has both its old and new replicas,
// and then only the new ones. Throttling pauses the reassignment between the two steps.
func (c *fixture) reassigned(t *testing.T) {
	c.create(t, "moving", []int32{1, 2})
	c.fill(t, "moving")
	groups := []*group{
		c.consumers(idIn(0, "moving-consumer"), []string{"moving", "late"}),
		c.shares(idIn(1, "moving-share"), []string{"moving"}),
		c.world.streams(idIn(2, "moving-streams"), "out", "moving"),
	}
	before, _ := settleAll(t, groups)
	c.throttle(t, "moving", "1")
	bump(t, groups, onlyPending, func() { c.reassign(t, "moving", 0, 1, 3) })
	require.Equal(t, []int32{3}, c.adding(t, "moving"), "the reassignment is paused between its two steps")
	between, _ := settleAll(t, groups)
	bump(t, groups, onlyPending, func() { c.throttle(t, "moving", "") })
	require.Empty(t, c.adding(t, "moving"))
	after, _ := settleAll(t, groups)
	for i, g := range groups {
		require.NotEqual(t, before[i].Hash, between[i].Hash)
		require.NotEqual(t, before[i].Hash, after[i].Hash)
		g.end()
	}
	c.delete(t, "moving")
}

// fill writes more data than a follower can replicate in a few fetches.
func (c *fixture) fill(t *testing.T, topic string) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 6 {
		value := make([]byte, 900_000)
		for i := range value {
			value[i] = byte('a' + random.IntN(26))
		}
		require.NoError(t, c.client.ProduceSync(within(t), &kgo.Record{Topic: topic, Value: value}).FirstErr())
	}
}

// throttle limits a topic's replication rate, in bytes per second. An empty rate removes the limit.
func (c *fixture) throttle(t *testing.T, topic, rate string) {
	replicas := "*"
	if rate == "" {
		replicas = ""
	}
	c.alterConfig(t, kmsg.ConfigResourceTypeTopic, topic, map[string]string{
		"leader.replication.throttled.replicas": replicas, "follower.replication.throttled.replicas": replicas,
	})
	for _, id := range c.BrokerIDs() {
		c.alterConfig(t, kmsg.ConfigResourceTypeBroker, fmt.Sprint(id), map[string]string{
			"leader.replication.throttled.rate": rate, "follower.replication.throttled.rate": rate,
		})
	}
}

// adding returns the replicas being added to partition 0 of a topic.
func (c *fixture) adding(t *testing.T, topic string) []int32 {
	var set kadm.TopicsSet
	set.Add(topic, 0)
	r, err := c.admin.ListPartitionReassignments(within(t), set)
	require.NoError(t, err)
	return r[topic][0].AddingReplicas
}

// regexMatches checks that the coordinator re-resolves regexes when a topic is created, but no sooner than ten seconds
// after the last resolution.
func (c *fixture) regexMatches(t *testing.T) {
	g := c.regexConsumers(idIn(3, "regex"), "order.*", []string{"orders", "orders-eu"})
	eventually(t, "the regex is resolved", func() error {
		shown, ok := c.all.View().Group(g.id)
		if !ok || len(shown.Regexes) != 1 || !slices.Equal(shown.Regexes[0].Topics, []string{"orders"}) {
			return errors.New("not yet")
		}
		return nil
	})
	m := c.all.now(g.id)
	c.log.awaitEnd(t)
	before, stored := c.log.newest(g.id)
	if !stored { // since 4.3, the first join of a regex group stores no hash
		shown, _ := c.all.newest(g.id)
		require.Equal(t, topichash.Unknown, shown.answer.Verdict, shown.String())
		require.Equal(t, topichash.NotStoredYet, shown.answer.Reason, shown.String())
	}
	c.create(t, "orders-eu", []int32{3, 2})
	eventually(t, "the group epoch is bumped", func() error {
		now, err := g.agrees(t, topichash.Match)
		if err == nil && stored && now.Hash == before.Hash {
			err = errors.New("the hash is unchanged")
		}
		return g.explain(err, m)
	})
	shown, _ := c.all.View().Group(g.id)
	require.Equal(t, []string{"orders", "orders-eu"}, shown.SubscribedTopics)
	g.end()
}

// groupDeleted checks that a group stores the hash of an empty topic set when its last member leaves, and that deleting
// the group removes it from the sidecar.
func (c *fixture) groupDeleted(t *testing.T) {
	groups := []*group{c.consumers(idIn(1, "gone"), []string{"orders"}), c.shares(idIn(3, "gone-share"), []string{"orders"})}
	for _, g := range groups {
		g.settled(t)
		g.end()
		g.topics = nil
		last := g.settled(t)
		require.Zero(t, last.Hash)
		shown, _ := c.all.View().Group(g.id)
		require.Empty(t, shown.Members)
		eventually(t, "the group is deleted", func() error {
			r, err := c.admin.DeleteGroup(within(t), g.id)
			return errors.Join(err, r.Err)
		})
		eventually(t, "the sidecar forgets the group", func() error {
			if shown, ok := c.all.newest(g.id); ok {
				return errors.New(shown.String())
			}
			return nil
		})
		c.log.awaitEnd(t)
		all := c.log.of(g.id)
		require.True(t, all[len(all)-1].Tombstone)
	}
}

// staticReturns checks that a group stores no new epoch or hash when a static member leaves and returns, since it is
// still the same member.
func (c *fixture) staticReturns(t *testing.T) {
	before := c.static.settled(t)
	c.log.awaitEnd(t)
	records := len(c.log.typesOf(c.static.id))
	shown, _ := c.all.View().Group(c.static.id)
	c.static.end()
	// The leave heartbeat that the client sends on close lacks the instance ID and is rejected, so send one here.
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch, req.InstanceID = c.static.id, shown.Members[0].ID, -2, new("instance")
	resp, err := req.RequestWith(within(t), c.client)
	require.NoError(t, err)
	require.NoError(t, kerr.ErrorForCode(resp.ErrorCode))
	eventually(t, "the member has left temporarily", func() error {
		shown, _ := c.all.View().Group(c.static.id)
		if len(shown.Members) != 1 || shown.Members[0].Epoch != -2 {
			return fmt.Errorf("%v", shown)
		}
		return nil
	})
	c.static = c.consumers(c.static.id, c.static.topics, kgo.InstanceID("instance"))
	require.Equal(t, before, c.static.settled(t))
	c.log.awaitEnd(t)
	since := c.log.typesOf(c.static.id)[records:]
	require.Contains(t, since, record.TypeConsumerGroupCurrentMemberAssignment)
	require.NotContains(t, since, record.TypeConsumerGroupMetadata)
}

// countingLeaves checks that a streams group's hash also covers the topology's internal topics, and that Kafka 4.1
// drops the hash when a member leaves.
func (c *fixture) countingLeaves(t *testing.T) {
	c.create(t, "counted", []int32{2, 3})
	g := c.counting(idIn(0, "counting"), "out", "counted")
	before := g.settled(t)
	g.end()
	verdict := topichash.Match
	if c.is("4.1") {
		verdict = topichash.None
	}
	eventually(t, "the member has left", func() error {
		now := c.log.mustNewest(t, g.id)
		if now.Epoch <= before.Epoch {
			return fmt.Errorf("stored %s", now)
		}
		return c.try(t, now.check(before.Hash, verdict))
	})
	now := c.log.mustNewest(t, g.id)
	if c.is("4.1") {
		require.Zero(t, now.Hash)
	} else {
		require.Equal(t, before.Hash, now.Hash)
	}
}
