//go:build e2e && unix

package e2e

import (
	"errors"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// shareGroup tests share group rebalances. Partitions can be assigned only once their share state is initialized, which
// always takes a second rebalance. The Kafka 4.1 assignor hashes the member ID, and the IDs used here give each member
// one exclusive partition.
func shareGroup(s *scene) {
	s.create("orders", 2)
	s.create("returns", 1)
	a, b := s.manualMember("a", "orders"), s.manualMember("b", "orders")
	s.begin("share-first-member")
	s.beatFor(2, a)
	s.begin("share-member-joined")
	s.beatFor(1, a, b)
	s.begin("share-member-left")
	b.leave()
	s.beatFor(1, a)
	s.begin("share-subscription-changed")
	a.subscribe("orders", "returns")
	s.beatFor(2, a)
	s.begin("share-partitions-added")
	s.grow("orders")
	s.beatFor(2, a)
	s.end()
	a.leave()
}

// classicGroup covers the causes that can be inferred from a classic group's generations.
func classicGroup(s *scene) {
	s.create("orders", 4)
	s.begin("classic-first-member")
	a := s.client("a", []string{"orders"})
	s.await(1)
	s.begin("classic-member-joined")
	b := s.client("b", []string{"orders"})
	s.await(1)
	s.begin("classic-partitions-added")
	s.grow("orders")
	s.await(1)
	s.begin("classic-member-left")
	b.end()
	s.await(1)
	s.begin("classic-member-asked")
	a.client.ForceRebalance()
	s.await(1)
	s.end()
	a.end()
}

// cooperativeGroup covers cooperative rebalancing, which takes two generations to move a partition.
func cooperativeGroup(s *scene) {
	s.create("orders", 4)
	a := s.client("a", []string{"orders"}, kgo.Balancers(kgo.CooperativeStickyBalancer()))
	s.after(1)
	s.begin("classic-cooperative")
	b := s.client("b", []string{"orders"}, kgo.Balancers(kgo.CooperativeStickyBalancer()))
	s.await(2)
	s.end()
	a.end()
	b.end()
}

// conversion tests a KIP-848 member that joins a classic group, which converts it to a consumer group, and then leaves,
// which converts it back.
func conversion(s *scene) {
	s.create("orders", 2)
	s.kind = groups.Classic
	a := s.client("a", []string{"orders"})
	s.kind = groups.Consumer
	s.after(1)
	s.begin("conversion-to-consumer")
	b := s.manualMember("b", "orders")
	b.beat()
	s.beatFor(1, b)
	s.begin("conversion-to-classic")
	b.leave()
	s.await(1)
	s.end()
	a.end()
}

// streamsGroup tests the rebalances of a streams group whose topology has internal topics.
func streamsGroup(s *scene) {
	s.create("in", 2)
	s.create("out", 2)
	a := s.program("a")
	s.begin("streams-first-member")
	require.NoError(s.t, a.Start(realkafka.Count, s.topic("out"), s.topic("in")))
	s.await(2)
	s.running(a)
	if !s.is("4.1") { // 4.1 has no configs for streams groups
		s.begin("streams-configuration-changed")
		s.configure(map[string]string{"num.standby.replicas": "1"})
		s.await(1)
	}
	s.begin("streams-topology-invalid")
	s.grow("in")
	if s.is("4.1") {
		s.await(1)
	} else {
		s.await(2) // the application shuts itself down
	}
	s.end()
	require.NoError(s.t, a.Kill())
}

// streamsMembers tests membership changes in a streams group with a stateless topology.
func streamsMembers(s *scene) {
	s.create("in", 2)
	s.create("out", 2)
	a, b := s.program("a"), s.program("b")
	static := s.is("4.4") // earlier releases have no static streams members
	if static {
		require.NoError(s.t, a.Set("group.instance.id", "instance"))
	}
	require.NoError(s.t, a.Start(realkafka.Pass, s.topic("out"), s.topic("in")))
	s.after(1)
	s.running(a)
	s.begin("streams-member-joined")
	require.NoError(s.t, b.Start(realkafka.Pass, s.topic("out"), s.topic("in")))
	s.await(1)
	s.running(a, b)
	s.begin("streams-partitions-added")
	s.grow("in")
	s.await(1)
	if static {
		s.begin("streams-member-changed")
		require.NoError(s.t, a.Stop())
		require.NoError(s.t, a.Start(realkafka.Pass, s.topic("out"), s.topic("in")))
		s.await(1)
		s.running(a, b)
	}
	s.begin("streams-member-left")
	require.NoError(s.t, b.Stop())
	s.await(1)
	s.end()
	require.NoError(s.t, b.Kill())
	require.NoError(s.t, a.Kill())
}

// running waits until the streams members report the RUNNING state.
func (s *scene) running(members ...*realkafka.StreamsMember) {
	s.t.Helper()
	for _, m := range members {
		eventually(s.t, "the streams member is running", func() error {
			state, err := m.State()
			if err == nil && state != "RUNNING" {
				err = errors.New(state)
			}
			return err
		})
	}
}
