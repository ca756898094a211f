package api

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
)

func TestLagOfSeveralSidecars(t *testing.T) {
	group := func(id string, age, lost int64, dormant bool) LaggingGroup {
		return LaggingGroup{id, *NewGroupLag(&lag.Group{Lag: lag.Lag{State: lag.Stalled, Age: lag.Age{Likely: age}, Lost: lost}, Dormant: dormant})}
	}
	left, moving, losing := group("left", 900, 5, true), group("moving", 50, 0, false), group("losing", 10, 1, false)
	var s Status
	s.AddPeer(&Status{Lag: &LagStatus{States: map[string]int{"stalled": 2}, Worst: []LaggingGroup{moving, left}}})
	s.AddPeer(&Status{}) // a peer running an earlier release
	s.AddPeer(&Status{Lag: &LagStatus{States: map[string]int{"stalled": 2, "unknown": 1}, Incomplete: 1, Problem: "denied", Worst: []LaggingGroup{losing, moving}}})
	require.Equal(t, &LagStatus{
		States: map[string]int{"stalled": 4, "unknown": 1}, Incomplete: 1, Problem: "denied", Worst: []LaggingGroup{losing, moving, left},
	}, s.Lag)
}

func TestMembersOfStreamsPartitions(t *testing.T) {
	g := Group{
		Streams: &Streams{Subtopologies: []Subtopology{{ID: "0", SourceTopics: []string{"in"}}, {ID: "1", RepartitionSourceTopics: []string{"by-key"}}}},
		Members: []Member{
			{MemberID: "a", Streams: &StreamsMember{Assigned: Tasks{Active: Assignment{"0": {1}}, Standby: Assignment{"1": {1}}}}},
			{MemberID: "b", Streams: &StreamsMember{PendingRevocation: Tasks{Active: Assignment{"1": {1}}}}},
		},
	}
	require.Equal(t, map[lag.Partition][]string{{Topic: "in", Number: 1}: {"a"}, {Topic: "by-key", Number: 1}: {"b"}}, g.owners())
}

func TestIncompleteLagDoesNotCountAsKeepingUp(t *testing.T) {
	complete := &lag.Group{Lag: lag.Lag{State: lag.KeepsUp}}
	partlyOffline := &lag.Group{Lag: lag.Lag{State: lag.KeepsUp}}
	partlyOffline.Unknown = 2
	summary := SummarizeLag(slices.Values([]*lag.Group{complete, partlyOffline}))
	require.Equal(t, map[string]int{"keepsUp": 1, "unknown": 1}, summary.States)
}
