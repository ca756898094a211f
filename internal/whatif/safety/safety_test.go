package safety

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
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
	verdict := func(messages, silence int64, hasSeenWrite bool) string {
		d := DeletedTopic{HasGroups: true, IsEmpty: messages == 0}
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

// The topic's groups have consumed all of it, and it has long been silent.
func TestDeletionSparesArchives(t *testing.T) {
	verdict := func(retention brokerconfig.Retention) string {
		d := DeletedTopic{HasGroups: true, Retention: retention}
		d.Traffic = &api.TopicTraffic{MessagesPerSecond: new(float64), LastWriteMinAgeMs: new(int64(recentWrite))}
		s := new(api.Safety)
		conclude(s, d.Check())
		return s.Verdict
	}
	assert.Equal(t, Safe, verdict(brokerconfig.Retention{Ms: 1000, Bytes: -1}))
	assert.Equal(t, Unknown, verdict(brokerconfig.Retention{Ms: 1000, Bytes: -1, Tiered: true}))
	assert.Equal(t, Unknown, verdict(brokerconfig.Retention{Ms: -1, Bytes: -1}))
}

func TestAnUncheckedInvariantIsUnknown(t *testing.T) {
	f := Facts{Changes: []whatif.Change{{Kind: whatif.AddPartitions, Topic: "orders"}}}
	assert.Equal(t, Unknown, Decide(&f).Verdict)
	f.Checked = []check{safe(keys, "a")}
	assert.Equal(t, Safe, Decide(&f).Verdict)
}
