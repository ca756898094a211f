package safety

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/web/api"
	"github.com/kraftside/kraftside/whatif"
)

// TestSafety in package web covers whole plans.

func TestPrefer(t *testing.T) {
	verdict := func(all ...check) *api.Safety {
		s := new(api.Safety)
		conclude(s, all)
		return s
	}
	ascending := []*api.Safety{
		nil, verdict(unsafe(availability, "a", ""), outdated), verdict(unknown(disks, "a", "")), verdict(safe(disks, "a")),
		verdict(unknown(problems, "a", "")), verdict(unsafe(disks, "a", "")),
	}
	for i, better := range ascending[1:] {
		assert.Same(t, better, Prefer(ascending[i], better))
		assert.Same(t, better, Prefer(better, ascending[i]))
	}
}

func TestDeletionBlocksOnlyOtherTopics(t *testing.T) {
	isBlocked := func(kind groups.Type, topics ...string) bool {
		g := &groups.Group{Type: kind, Members: []*groups.Member{{}}, SubscribedTopics: topics}
		_, found := Blocked(g, []whatif.Change{{Kind: whatif.DeleteTopic, Topic: "old"}})
		return found
	}
	assert.True(t, isBlocked(groups.Classic, "old", "orders"))
	assert.False(t, isBlocked(groups.Classic, "old"))
	assert.False(t, isBlocked(groups.Classic, "orders"))
	assert.False(t, isBlocked(groups.Consumer, "old", "orders"))
}

func TestDeletionNeedsALongSilence(t *testing.T) {
	const minute = 60_000
	verdict := func(bytes, silence int64, hasSeenWrite bool) string {
		d := DeletedTopic{HasGroups: true, Size: &api.TopicSize{Bytes: &bytes}}
		d.Traffic = &api.TopicTraffic{MessagesPerSecond: new(float64), LastWriteMinAgeMs: &silence}
		if hasSeenWrite {
			d.Traffic.LastWriteMaxAgeMs = &silence
		}
		return d.Check()[0].Verdict
	}
	assert.Equal(t, Unsafe, verdict(1, minute, true))
	assert.Equal(t, Unsafe, verdict(0, minute, true))
	assert.Equal(t, Unknown, verdict(1, minute, false))
	assert.Equal(t, Safe, verdict(0, minute, false))
	assert.Equal(t, Safe, verdict(1, 6*minute, true))
}
