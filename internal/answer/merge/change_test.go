package merge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// Two sidecars may have read a burst up to different offsets.
func TestJoinRecentChangesListsABurstOnce(t *testing.T) {
	deletion := api.RecentChange{Offset: 5, Timestamp: 500}
	burst := func(offset kafka.Offset) api.RecentChange {
		return api.RecentChange{Offset: offset, Timestamp: api.Time(100 * offset), Burst: &api.ChangeBurst{Kind: "topicCreated", Since: 600}}
	}
	joined := recentChanges([]api.RecentChange{burst(90), deletion}, []api.RecentChange{burst(99), deletion}, func(a, b int) int { return a + b })
	require.Equal(t, []api.RecentChange{burst(99), deletion}, joined)
}

func TestJoinChangesListsOneSwitchOfSource(t *testing.T) {
	var lists [][]api.Change
	for offset := range kafka.Offset(3) {
		c := api.Change{Offset: 1000 + offset, Timestamp: api.Time(offset), Changes: make([]api.MetadataChange, 1)}
		c.Changes[0].Kind = string(delta.SourceChanged)
		lists = append(lists, []api.Change{c})
	}
	require.Len(t, Changes(lists...), 1)
}
