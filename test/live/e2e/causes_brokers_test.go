//go:build e2e && unix

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/topichash"
)

// racksChange is a realistic scenario with one sidecar per broker. A broker returns in another rack, which the groups
// notice. A second broker is unregistered, which no coordinator notices until an unrelated third broker restarts.
func racksChange(s *scene) {
	s.create("orders", 3) // 0: brokers 1 2, 1: 2 3, 2: 3 1
	s.create("bills", 1)  // 0: brokers 1 2
	s.create("out", 1)
	locals := s.locals(s.t)
	consumer := s.world.consumers(idIn(0, s.name+"-consumer"), []string{s.topic("bills")})
	share := s.world.shares(idIn(1, s.name+"-share"), []string{s.topic("orders")})
	streams := s.world.streams(idIn(2, s.name+"-streams"), s.topic("out"), s.topic("orders"))
	all := []*group{consumer, share, streams}
	settleAll(s.t, all)
	ids := []string{consumer.id, share.id, streams.id}

	s.begin("broker-away", ids...)
	keepHash(s.t, all, func() { require.NoError(s.t, s.StopBroker(2)) })
	s.begin("broker-in-another-rack", ids...)
	require.NoError(s.t, s.StartBroker(2, realkafka.WithRack("rack-9")))
	s.await(1)
	settleAll(s.t, all)
	s.end()

	// Place the coordinators so that only the consumer group's will move later.
	keepHash(s.t, all, func() {
		for partition := range int32(3) {
			s.awaitReplicas(s.t, partition)
		}
		s.coordinateAt(s.t, 0, 3, s.BrokerIDs())
		s.coordinateAt(s.t, 1, 2, s.BrokerIDs())
		s.coordinateAt(s.t, 2, 2, s.BrokerIDs())
	})
	s.begin("broker-unregistered", ids...)
	keepHash(s.t, all, func() { require.NoError(s.t, s.StopBroker(1)) })
	require.NoError(s.t, s.UnregisterBroker(within(s.t), 1))
	for _, id := range []int32{2, 3} {
		s.awaitVerified(locals[id], topichash.Stale, all...)
	}
	s.begin("stale-set-off", ids...)
	require.NoError(s.t, s.StopBroker(3))
	require.NoError(s.t, s.StartBroker(3))
	s.await(1)
	require.Equal(s.t, int32(2), s.leader(s.t, kafka.OffsetsTopic, 0), "the consumer group's coordinator has moved")
	s.end()
	for _, id := range []int32{2, 3} {
		s.awaitVerified(locals[id], topichash.Match)
		for _, g := range all {
			s.sameExplanation(locals[id], g.id)
		}
	}
	for _, g := range all {
		g.end()
	}
	for _, b := range locals {
		b.end(s.t)
	}
}

// awaitVerified waits until /v1/verify on sidecar b lists exactly the given groups from this scene, each with the given
// verdict.
func (s *scene) awaitVerified(b *inProcess, verdict topichash.Verdict, all ...*group) {
	s.t.Helper()
	eventually(s.t, fmt.Sprintf("verify on sidecar %s lists groups as %s", b.name, verdict), func() error {
		said := ""
		for line := range strings.Lines(getGroups(s.t, b.Address(), "/v1/verify")) {
			if strings.Contains(line, s.name) || strings.HasPrefix(line, "missing") {
				said += line // the other scenes' groups are empty
			}
		}
		want := "missing []\n"
		for _, g := range all {
			stored := s.log.mustNewest(s.t, g.id)
			computed, err := s.expected(within(s.t), g.topics)
			if err != nil {
				return err
			}
			want += fmt.Sprintf("%s %s epoch %d stored %d computed %d %s\n", g.kind, g.id, stored.Epoch, stored.Hash, computed, verdict)
		}
		if said != want {
			return fmt.Errorf("%s\nwanted:\n%s", said, want)
		}
		return nil
	})
}

// sameExplanation checks that b, a sidecar with scope "local", explains the group the same way as the sidecar with
// scope "all". b holds only some or none of the group's rebalances, and gets the rest from its peers.
func (s *scene) sameExplanation(b *inProcess, id string) {
	s.t.Helper()
	eventually(s.t, fmt.Sprintf("sidecar %s explains group %s", b.name, id), func() error {
		if one, all := encode(s.t, rebalances(s.t, b.Address(), id)), encode(s.t, s.rebalances(id)); one != all {
			return fmt.Errorf("%s\nfrom the sidecar with scope all:\n%s", one, all)
		}
		return nil
	})
}

// TestUpgraded covers an upgrade from a Kafka version without hashes, after which the coordinator finds no stored hash,
// and a downgrade, after which the coordinator ignores the stored hash.
func TestUpgraded(t *testing.T) {
	parallel(t)
	for _, version := range versions(t) {
		if version == "4.0.2" {
			t.Run(version, func(t *testing.T) { upgraded(t, version) })
		}
	}
}

func upgraded(t *testing.T, version string) {
	s := newStage(newWorld(t, realkafka.Config{Version: version, Controllers: 1, Brokers: 1, Properties: logsStay()}).recordAs("upgraded"))
	a := s.scene(t, "upgraded", groups.Consumer)
	a.create("orders", 2)
	a.begin("consumer-first-member")
	member := a.client("a", []string{"orders"})
	a.await(1)
	a.begin("consumer-partitions-added")
	a.grow("orders")
	a.await(1)
	a.begin("upgraded")
	require.NoError(t, s.Upgrade(jvm.Newest))
	a.await(1)
	a.begin("taken-back")
	require.NoError(t, s.Upgrade(version))
	a.await(1)
	a.end()
	member.end()
	s.requireExplanations(t, false)
}
