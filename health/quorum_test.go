package health

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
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
		q := QuorumOf(imageOf(t, image.Empty(), three+"\n"+c.record).Cluster(), c.voters, c.leader)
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
	require.Equal(t, Quorum{[]Voter{{1, VoterUp, true}, {10, VoterUnknown, false}}, true}, QuorumOf(c, nil, kafka.NoNode))
	require.Equal(t, Quorum{Voters: []Voter{{10, VoterUp, false}}}, QuorumOf(c, ids{10}, 10))
}

func TestRestartsWithQuorum(t *testing.T) {
	m := imageOf(t, image.Empty(), three+"\n"+fence3)
	h := Of(m, nil)
	require.Equal(t, []Restart{
		{Broker: 1, LosesQuorum: true},
		{Broker: 2, LosesQuorum: true, BelowMinISR: Partitions{1, []Partition{{Topic: "orders", Number: 1}}}},
	}, h.RestartsWith(QuorumOf(m.Cluster(), ids{1, 2, 3}, 1)))
	require.Equal(t, Of(m, nil), h, "a cached Health is shared, so it must not change")
}
