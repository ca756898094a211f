package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/kafka"
)

// Two sidecars may have read a burst up to different offsets.
func TestJoinRecentChangesListsABurstOnce(t *testing.T) {
	deletion := RecentChange{Offset: 5, Timestamp: 500}
	burst := func(offset kafka.Offset) RecentChange {
		return RecentChange{Offset: offset, Timestamp: Time(100 * offset), Burst: &ChangeBurst{Kind: "topicCreated", Since: 600}}
	}
	joined := joinRecentChanges([]RecentChange{burst(90), deletion}, []RecentChange{burst(99), deletion}, func(a, b int) int { return a + b })
	require.Equal(t, []RecentChange{burst(99), deletion}, joined)
}

func TestJoinChangesListsOneSwitchOfSource(t *testing.T) {
	var lists [][]Change
	for offset := range kafka.Offset(3) {
		c := Change{Offset: 1000 + offset, Timestamp: Time(offset), Changes: make([]MetadataChange, 1)}
		c.Changes[0].Kind = string(delta.SourceChanged)
		lists = append(lists, []Change{c})
	}
	require.Len(t, JoinChanges(lists...), 1)
}
