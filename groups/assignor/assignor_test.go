package assignor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// Every assignment that is reported as exact must match the output of Kafka's assignors.
func TestVectors(t *testing.T) {
	for _, file := range []struct {
		name         string
		kind         groups.Type
		exact, cases int
	}{
		{"consumer", groups.Consumer, 683, 720},
		{"classic", groups.Classic, 1434, 1440},
		{"share", groups.Share, 308, 360},
	} {
		t.Run(file.name, func(t *testing.T) {
			exact, cases := 0, readVectors[vector](t, "testdata/"+file.name+".jsonl.gz")
			for _, v := range cases {
				if v.check(t, v.group(t, file.kind)) {
					exact++
				}
			}
			require.Equal(t, file.exact, exact)
			require.Len(t, cases, file.cases)
		})
	}
}

// check verifies one vector and reports whether the assignment is exact. An inexact assignment must still move the same
// number of partitions, except in share groups, where the number is only approximate.
func (v *vector) check(t *testing.T, g *groups.Group) bool {
	a := New(v.find)
	a.Racks = racks
	got, err := a.Assign(g)
	require.NoError(t, err, v.Case)
	want := Assignment{Members: v.gets(t, g.Type), Exact: got.Exact}
	if got.Exact {
		require.Equal(t, want, got, v.Case)
	} else if g.Type != groups.Share {
		require.Len(t, got.Moves(g), len(want.Moves(g)), v.Case)
	}
	return got.Exact
}

func pair(assignor string, first, second []int32) *groups.Group {
	id := kafka.TopicID{1}
	return &groups.Group{ID: "g", Type: groups.Consumer, Assignor: assignor, Members: []*groups.Member{
		{ID: "a", SubscribedTopics: []string{"orders"}, Target: []groups.TopicPartitions{{TopicID: id, Partitions: first}}},
		{ID: "b", SubscribedTopics: []string{"orders"}, Target: []groups.TopicPartitions{{TopicID: id, Partitions: second}}},
	}}
}

func four(string) (kafka.TopicID, int32) { return kafka.TopicID{1}, 4 }

func TestMoves(t *testing.T) {
	g := pair("uniform", []int32{0, 1, 2}, nil)
	next, err := New(four).Assign(g)
	require.NoError(t, err)
	a, b := g.Members[0], g.Members[1]
	require.Equal(t, []Move{
		{TopicID: kafka.TopicID{1}, Partition: 2, From: a, To: b},
		{TopicID: kafka.TopicID{1}, Partition: 3, To: b},
	}, next.Moves(g))
}

// TestContradictingTargets runs the assignor on inconsistent target assignments, which the log may contain.
func TestContradictingTargets(t *testing.T) {
	_, err := New(four).Assign(pair("uniform", []int32{0, 1}, []int32{1, 0}))
	require.ErrorIs(t, err, errLeftover)
	_, err = New(four).Assign(pair("uniform", []int32{-1, 7, 1 << 30}, []int32{0, 0, 0, 0}))
	require.ErrorIs(t, err, errLeftover)
	_, err = New(four).Assign(pair("ours", nil, nil))
	require.ErrorContains(t, err, `assign partitions of consumer group "g": unknown assignor "ours"`)
}

func TestNoMembers(t *testing.T) {
	next, err := New(four).Assign(&groups.Group{Type: groups.Consumer})
	require.NoError(t, err)
	require.Equal(t, Assignment{Exact: true}, next)
}

// Broker racks matter only if a classic group member has a rack.
func TestUnknownRacks(t *testing.T) {
	g := pair("range", nil, nil)
	g.Type = groups.Classic
	for _, c := range []struct {
		rack, assignor string
		exact          bool
	}{{"", "range", true}, {"a", "range", false}, {"a", "sticky", false}, {"a", "roundrobin", true}} {
		g.Members[0].RackID, g.Assignor = c.rack, c.assignor
		next, err := New(four).Assign(g)
		require.NoError(t, err)
		require.Equal(t, c.exact, next.Exact, c)
	}
}
