//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// memberJoins tests a member joining an empty group, followed by a second member joining and leaving.
func memberJoins(s *scene) {
	s.create("orders", 4)
	s.begin("consumer-first-member")
	a := s.client("a", []string{"orders"})
	s.await(1)
	s.begin("consumer-member-joined")
	b := s.client("b", []string{"orders"})
	s.await(1)
	s.begin("consumer-member-left")
	b.end()
	s.await(1)
	s.end()
	a.end()
}

func subscriptionChanges(s *scene) {
	s.create("orders", 2)
	s.create("returns", 2)
	a := s.client("a", []string{"orders"})
	s.after(1)
	s.begin("consumer-subscription-changed")
	a.client.AddConsumeTopics(s.topic("returns"))
	s.await(1)
	s.settle()
	s.end()
}

// topicsChange applies each kind of metadata change to a subscribed topic in turn.
func topicsChange(s *scene) {
	s.create("orders", 2)
	a := s.manualMember("a", "orders", "late")
	a.beat()
	s.settle(a)
	s.begin("consumer-topic-created")
	s.create("late", 1)
	s.beatFor(1, a)
	s.begin("consumer-partitions-added")
	s.grow("orders")
	s.beatFor(1, a)
	// There is no heartbeat in between, so the coordinator sees both changes together.
	s.begin("consumer-topic-recreated")
	s.remove("late")
	s.create("late", 1)
	s.beatFor(1, a)
	s.begin("consumer-topic-deleted")
	s.remove("late")
	s.beatFor(1, a)
	if len(s.BrokerIDs()) > 1 {
		s.begin("consumer-reassigned")
		s.move("orders", 0, 1, 3)
		s.beatFor(1, a)
	}
	s.begin("consumer-several-causes")
	s.grow("orders")
	b := s.manualMember("b", "orders", "late")
	b.beat()
	s.beatFor(1, a, b)
	s.end()
	b.leave()
	a.leave()
}

// move reassigns a partition of one of the scene's topics and waits until the old replicas are gone.
func (s *scene) move(name string, partition int32, replicas ...int32) {
	s.t.Helper()
	s.reassign(s.t, s.topic(name), partition, replicas...)
	eventually(s.t, "the reassignment is complete", func() error {
		topics, err := s.admin.ListTopics(within(s.t), s.topic(name))
		if err != nil {
			return err
		}
		if r := topics[s.topic(name)].Partitions[partition].Replicas; !slices.Equal(r, replicas) {
			return fmt.Errorf("the replicas are %v", r)
		}
		return nil
	})
	s.awaitApplied(s.t)
}

// beatFor sends heartbeats until the current scenario has caused n rebalances and the group is stable.
func (s *scene) beatFor(n int, members ...*manualMember) {
	s.t.Helper()
	s.beatUntil(fmt.Sprintf("%s: %d rebalances", s.part, n), func() error {
		for _, id := range s.groupIDs {
			if all := s.rebalances(id); len(all)-s.before[id] < n {
				return fmt.Errorf("got %d:\n%s", len(all)-s.before[id], s.transcript(all))
			}
		}
		return nil
	}, members...)
	s.settle(members...)
	s.await(n)
}

// expressions tests rebalances caused by regex subscriptions.
func expressions(s *scene) {
	s.create("orders", 2)
	s.create("returns", 1)
	a, b := s.manualMember("a"), s.manualMember("b")
	a.match(s.topic("ord.*"))
	b.match(s.topic("ret.*"))
	a.beat()
	b.beat()
	s.resolved(func(topics []string) error {
		if !slices.Equal(topics, []string{s.topic("orders"), s.topic("returns")}) {
			return fmt.Errorf("the group subscribes to %v", topics)
		}
		return nil
	}, a, b)
	s.settle(a, b)

	s.begin("consumer-regex-resolved")
	s.create("orders-eu", 1)
	s.beatFor(1, a, b)

	// The regexes are resolved again, to the same topics.
	s.begin("consumer-regex-unchanged")
	before := s.resolutions()
	s.create("other", 1)
	s.beatUntil("the regexes are resolved again", func() error {
		if s.resolutions() == before {
			return errors.New("not yet")
		}
		return nil
	}, a, b)

	s.begin("consumer-regex-topic-deleted")
	s.remove("orders-eu")
	s.beatFor(1, a, b)
	s.create("another", 1)
	s.beatFor(2, a, b)

	s.begin("consumer-regex-changed")
	b.match(s.topic("ord.*"))
	s.beatFor(1, a, b)
	s.end()
	a.leave()
	b.leave()
}

// resolved sends heartbeats until check accepts the group's subscribed topics.
func (s *scene) resolved(check func(topics []string) error, members ...*manualMember) {
	s.t.Helper()
	s.beatUntil("the regexes are resolved", func() error {
		shown, ok := s.all.View().Group(s.group)
		if !ok {
			return errors.New("the group is not shown")
		}
		return check(shown.SubscribedTopics)
	}, members...)
}

// resolutions returns the number of times that the group's regexes were resolved.
func (s *scene) resolutions() (n int) {
	s.t.Helper()
	s.log.awaitEnd(s.t)
	for _, kind := range s.log.typesOf(s.group) {
		if kind == 16 {
			n++
		}
	}
	return n
}

// membersTimeOut triggers each kind of member timeout in turn.
func membersTimeOut(s *scene) {
	const short = 4 * time.Second
	s.configure(map[string]string{"session.timeout.ms": fmt.Sprint(short.Milliseconds())})
	s.create("orders", 2)
	// The member sends only one heartbeat. Later ones would leave no record, and a removal that comes more than a
	// second late relative to the member's last record is not reported as a timeout.
	s.manualMember("a", "orders").beat()
	s.after(1)
	s.begin("consumer-session-timeout")
	s.await(1)
	s.end()

	// A static member leaves temporarily and never returns.
	b := s.manualMember("b", "orders")
	b.static("instance")
	b.beat()
	s.settle(b)
	s.begin("consumer-static-timeout")
	b.leaveForAWhile()
	s.await(1)
	s.end()

	// A member keeps sending heartbeats but never revokes its partition.
	s.configure(map[string]string{"session.timeout.ms": fmt.Sprint(longSession.Milliseconds())})
	c, d := s.manualMember("c", "orders"), s.manualMember("d", "orders")
	c.state.RebalanceTimeoutMillis = 3000
	c.holds = true
	c.beat()
	s.settle(c)
	d.beat()
	c.beat()
	s.settled(s.group)
	s.begin("consumer-rebalance-timeout")
	eventually(s.t, "the member is removed", func() error {
		_, _ = c.send() // fails once the member is removed
		_, err := d.send()
		require.NoError(s.t, err)
		if len(s.rebalances(s.group)) == s.before[s.group] {
			return errors.New("not yet")
		}
		return nil
	})
	s.beatFor(1, d)
	s.end()
	d.leave()
}

// staticMember tests a static member that leaves temporarily and returns.
func staticMember(s *scene) {
	s.create("orders", 2)
	a, b := s.manualMember("a", "orders"), s.manualMember("b", "orders")
	b.static("instance")
	a.beat()
	b.beat()
	s.settle(a, b)
	s.begin("consumer-static-away")
	b.leaveForAWhile()
	a.beat()
	again := s.manualMember("c", "orders")
	again.static("instance")
	again.beat()
	s.settle(a, again)
	s.end()
	a.leave()
	again.leave()
}

func assignorChanges(s *scene) {
	s.create("orders", 2)
	a := s.manualMember("a", "orders")
	a.state.ServerAssignor = new("uniform")
	a.beat()
	s.settle(a)
	s.begin("consumer-assignor-changed")
	a.state.ServerAssignor = new("range")
	a.beat()
	s.settle(a)
	s.end()
	a.leave()
}

// neverReconciles tests a member that never revokes the partitions that another member is waiting for.
func neverReconciles(s *scene) {
	s.create("orders", 2)
	a, b := s.manualMember("a", "orders"), s.manualMember("b", "orders")
	a.holds = true
	a.beat()
	s.settle(a)
	s.begin("consumer-never-reconciles")
	s.open = true
	b.beat()
	for range 8 {
		a.beat()
		b.beat()
		pause(s.t, heartbeat/2)
	}
	s.await(1)
	s.end()
	b.leave()
	a.leave()
}

// targetLater tests two members that join within the minimum interval between target assignments.
func targetLater(s *scene) {
	s.configure(map[string]string{"assignment.interval.ms": "15000"})
	s.create("orders", 2)
	a, b := s.manualMember("a", "orders"), s.manualMember("b", "orders")
	a.beat()
	s.after(1)
	s.begin("consumer-target-later")
	b.beat()
	s.await(1)
	r := s.rebalances(s.group)
	require.Nil(s.t, r[len(r)-1].TargetAt, "the target assignment was computed too early")
	s.configure(map[string]string{"assignment.interval.ms": "1000"})
	s.settle(a, b)
	s.end()
	r = s.rebalances(s.group)
	last := r[len(r)-1]
	require.NotNil(s.t, last.TargetAt)
	require.Greater(s.t, *last.TargetAt, last.StartedAt)
	require.NotNil(s.t, last.CompletedAt)
	a.leave()
	b.leave()
}

// bothIn is the __consumer_offsets partition that stores both groups of the twoGroups scene.
const bothIn = 2

// twoGroups makes members join two groups on the same coordinator concurrently, so that both epoch bumps land in one
// batch.
func twoGroups(s *scene) {
	s.create("orders", 2)
	first, second := idIn(bothIn, s.name+"-one"), idIn(bothIn, s.name+"-two")
	members := map[string]*manualMember{}
	for _, id := range []string{first, second} {
		s.alterConfig(s.t, kmsg.ConfigResourceTypeGroupConfig, id, map[string]string{
			"consumer.session.timeout.ms": fmt.Sprint(longSession.Milliseconds()),
		})
		m := s.manualMember("a", "orders")
		m.state.Group = id
		m.client = s.connected(id) // a broker handles each connection's requests serially
		members[id] = m
	}
	s.awaitApplied(s.t)
	s.begin("consumer-shared-batch", first, second)
	s.together(members, 0)
	s.await(1)
	s.end()
	for range 5 { // a batch boundary may have separated the two
		s.together(members, -1)
		s.together(members, 0)
	}
	s.together(members, -1)
}

// together sends concurrent heartbeats with the given member epoch: 0 to join, or -1 to leave.
func (s *scene) together(members map[string]*manualMember, epoch int32) {
	s.t.Helper()
	var wait sync.WaitGroup
	errs := make(chan error, len(members))
	for _, m := range members {
		wait.Go(func() {
			req := m.state
			req.MemberEpoch = epoch
			_, err := m.ask(&req)
			errs <- err
		})
	}
	wait.Wait()
	for range members {
		require.NoError(s.t, <-errs)
	}
}

// connected returns a client that is already connected to a group's coordinator.
func (s *scene) connected(group string) *kgo.Client {
	s.t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Bootstrap()...))
	require.NoError(s.t, err)
	s.t.Cleanup(client.Close)
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = []string{group}
	_, err = req.RequestWith(within(s.t), client)
	require.NoError(s.t, err)
	return client
}
