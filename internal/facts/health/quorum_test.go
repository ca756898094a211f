package health

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

type ids = []kafka.NodeID

const (
	fence3    = `BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":3,"fenced":1}`
	shutDown3 = `BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":3,"inControlledShutdown":1}`
)

func TestQuorumNeeds(t *testing.T) {
	for name, c := range map[string]struct {
		record        string
		voters        ids
		leader        kafka.NodeID
		lost, unknown ids
	}{
		"three combined nodes":         {voters: ids{1, 2, 3}},
		"one of three is fenced":       {record: fence3, voters: ids{1, 2, 3}, lost: ids{1, 2}},
		"one of three is stopping":     {record: shutDown3, voters: ids{1, 2, 3}, leader: 3, lost: ids{1, 2}},
		"a single voter":               {voters: ids{1}, lost: ids{1}},
		"two voters":                   {voters: ids{1, 2}, lost: ids{1, 2}},
		"dedicated controllers":        {record: fence3, voters: ids{10, 11, 12}, leader: 10},
		"a dedicated follower decides": {voters: ids{1, 2, 10}, leader: 1, unknown: ids{1, 2}},
		"a dedicated leader is up":     {voters: ids{1, 2, 10}, leader: 10},
		"a follower would not suffice": {record: fence3, voters: ids{1, 3, 10}, leader: 1, lost: ids{1}},
		"unknown voters":               {record: fence3},
	} {
		q := QuorumOf(imageOf(t, image.Empty(), three+"\n"+c.record).Cluster(), c.voters, c.leader, nil)
		var lost, unknown ids
		for _, id := range (ids{1, 2, 3, 10}) {
			if l, u := q.Needs(id); l {
				lost = append(lost, id)
			} else if u {
				unknown = append(unknown, id)
			}
		}
		require.Equal(t, c.lost, lost, name)
		require.Equal(t, c.unknown, unknown, name)
	}
}

// Registered controllers stand in for the voters only until a record lists the voters.
func TestQuorumInferred(t *testing.T) {
	records := three
	for _, id := range (ids{1, 10}) {
		records += fmt.Sprintf("\n"+`RegisterControllerRecord {"controllerId":%d}`, id)
	}
	c := imageOf(t, image.Empty(), records).Cluster()
	require.Equal(t, Quorum{[]Voter{{1, VoterUp, true, nil}, {10, VoterUnknown, false, nil}}, true, c},
		QuorumOf(c, nil, kafka.NoNode, nil))
	require.Equal(t, Quorum{[]Voter{{10, VoterUp, false, nil}}, false, c}, QuorumOf(c, ids{10}, 10, nil))
}

func TestQuorumWithReplication(t *testing.T) {
	type replication = metadatalog.Replication
	for name, c := range map[string]struct {
		record string
		third  replication
		want   VoterState
	}{
		"caught up":            {"", replication{Voter: 3, Lag: 2, SinceCaughtUp: time.Second}, VoterUp},
		"dedicated":            {"", replication{Voter: 10}, VoterUp},
		"silent":               {"", replication{Voter: 3, SinceFetch: 4 * time.Second}, VoterNotFetching},
		"never fetched":        {"", replication{Voter: 10, Lag: -1, SinceFetch: -1}, VoterNotFetching},
		"behind":               {"", replication{Voter: 3, Lag: 900, SinceCaughtUp: time.Minute}, VoterBehind},
		"never caught up":      {"", replication{Voter: 3, Lag: 900, SinceCaughtUp: -1}, VoterBehind},
		"fenced, but fetching": {fence3, replication{Voter: 3}, VoterUp},
		"fenced and silent":    {fence3, replication{Voter: 3, SinceFetch: time.Minute}, VoterBrokerDown},
		"shutting down":        {shutDown3, replication{Voter: 3}, VoterBrokerDown},
	} {
		cluster := imageOf(t, image.Empty(), three+"\n"+c.record).Cluster()
		q := QuorumOf(cluster, nil, 1, []replication{{Voter: 1}, {Voter: 2}, c.third})
		require.Equal(t, c.want, q.Voters[2].State, name)
		require.Equal(t, q, q.After(cluster), name)
		lost, unknown := q.Needs(1)
		require.Equal(t, c.want != VoterUp, lost, name)
		require.False(t, unknown, name)
	}
}

func TestRestartsWithQuorum(t *testing.T) {
	m := imageOf(t, image.Empty(), three+"\n"+fence3)
	h := Of(m, nil)
	require.Equal(t, []Restart{
		{Broker: 1, LosesQuorum: true},
		{Broker: 2, LosesQuorum: true, BelowMinISR: Partitions{1, []Partition{{Topic: "orders", Number: 1}}}},
	}, h.RestartsWith(QuorumOf(m.Cluster(), ids{1, 2, 3}, 1, nil)))
	require.Equal(t, Of(m, nil), h, "a cached Health is shared, so it must not change")
}
