package convert

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/web/api"
)

func TestMembersOfStreamsPartitions(t *testing.T) {
	g := api.Group{
		Streams: &api.Streams{Subtopologies: []api.Subtopology{{ID: "0", SourceTopics: []string{"in"}}, {ID: "1", RepartitionSourceTopics: []string{"by-key"}}}},
		Members: []api.Member{
			{MemberID: "a", Streams: &api.StreamsMember{Assigned: api.Tasks{Active: api.Assignment{"0": {1}}, Standby: api.Assignment{"1": {1}}}}},
			{MemberID: "b", Streams: &api.StreamsMember{PendingRevocation: api.Tasks{Active: api.Assignment{"1": {1}}}}},
		},
	}
	require.Equal(t, map[lag.Partition][]string{{Topic: "in", Number: 1}: {"a"}, {Topic: "by-key", Number: 1}: {"b"}}, ownersOf(&g))
}

func TestIncompleteLagDoesNotCountAsKeepingUp(t *testing.T) {
	complete := &lag.Group{State: lag.KeepsUp}
	partlyOffline := &lag.Group{State: lag.KeepsUp}
	partlyOffline.Unknown = 2
	summary := SummarizeLag(slices.Values([]*lag.Group{complete, partlyOffline}))
	require.Equal(t, map[string]int{"keepsUp": 1, "unknown": 1}, summary.States)
}
