package group

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/rebalance"
)

// restoredACL deletes the topic's ACL, and restores it two seconds later.
var restoredACL = changeLog{appMayRead, []string{
	deleteACL(2), acl(3, allowRead, topicResource, "other", "app"), acl(4, allowRead, topicResource, "orders", "app"),
}}

const reassignFirst = `PartitionChangeRecord {"topicId":"$1","partitionId":0,"replicas":[2],"isr":[2],"leader":2}`

var triggerCases = map[string]causeCase{
	"access is restored, but the members have left": {changeLog: restoredACL, change: emptied, leads: "accessRevoked"},
	"access is restored, and the members remain":    {changeLog: restoredACL, change: haltAll, open: "accessRevoked application"},
	"the members leave when a leader restarts":      {changeLog: changeLog{onset: []string{registration(2, "kafka-2")}}, change: emptied, open: "brokerRestart"},
	"the coordinator moves":                         {change: movingCoordinator(onsetAgo), open: "application", shows: "its coordinator moved"},
	"the coordinator moved an hour earlier":         {change: movingCoordinator(hour), suspect: "application"},
	"a stalled partition is reassigned":             {changeLog: changeLog{onset: []string{reassignFirst}}, change: haltAll, shows: "orders-0"},
	"a harmless topic setting changes": {
		changeLog: changeLog{onset: []string{`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"segment.ms","value":"9"}`}},
		change:    haltAll, suspect: "application", open: "settingChanged", shows: "segment.ms of topic orders",
	},
	"restarts do not hide a setting": {
		changeLog: changeLog{onset: append(slices.Repeat([]string{registration(3, "kafka-3")}, 20),
			`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"segment.ms","value":"9"}`)},
		change: haltAll, shows: "segment.ms of topic orders",
	},
	"the stall begins with a deployment":          {change: func(d *diagnosis) { d.haltAll(); d.rejoin(onsetAgo) }, suspect: "application", open: "deployment"},
	"one partition stalls in a rebalance":         {change: func(d *diagnosis) { d.halt(0); d.resize(onsetAgo, 4) }, open: "badRecord fetchErrors", shows: "the group rebalanced"},
	"one partition stalls long after a rebalance": {change: func(d *diagnosis) { d.halt(0); d.resize(hour, 4) }, suspect: "badRecord"},
	"the new coordinator stores nothing": {
		change: func(d *diagnosis) {
			d.addNeighbor("h")
			movingCoordinator(onsetAgo - second)(d)
			for i := range d.offsets {
				d.offsets[i].CommitTimestamp = now - onsetAgo
			}
		},
		open: "coordinatorFault", shows: "its coordinator moved",
	},
	"the stall outlasts a restart":       {change: func(d *diagnosis) { d.haltAll(); d.rejoin(5 * minute) }, suspect: "application"},
	"the offset is deleted at the onset": {change: deletingOffset(onsetAgo), leads: "offsetNotReset", open: "badRecord"},
	"the offset is deleted much later":   {change: deletingOffset(minute), open: "offsetNotReset badRecord"},
	"the principal is denied a new group": {
		changeLog: changeLog{before: appMayRead}, change: denyingOtherGroup("User:app", true), leads: "groupIdChanged",
	},
	"the principal is denied a group that the sidecar does not follow": {
		changeLog: changeLog{before: appMayRead}, change: denyingOtherGroup("User:app", false), open: "groupIdChanged",
	},
	"another principal is denied a new group": {
		changeLog: changeLog{before: appMayRead}, change: denyingOtherGroup("User:other", true), open: "groupIdChanged",
	},
}

func movingCoordinator(ago int64) func(*diagnosis) {
	return func(d *diagnosis) {
		d.haltAll()
		d.elections = []history.Election{{From: 2, Leader: 1, Epoch: 1}}
		d.elections[0].Image = &image.Provenance{AppendTime: now - ago}
	}
}

func deletingOffset(ago int64) func(*diagnosis) {
	return func(d *diagnosis) { d.stall(0, 6000, onsetAgo).OutOfRangeSince = now - ago }
}

func denyingOtherGroup(principal string, isFollowed bool) func(*diagnosis) {
	return func(d *diagnosis) {
		logging(emptied, brokerlog.Event{Kind: brokerlog.Denied, At: now - onsetAgo, Group: hostileName, Principal: principal})(d)
		d.surroundings.seesGroup = func(string) bool { return isFollowed }
	}
}

// rejoin adds a rebalance in which all members joined.
func (d *diagnosis) rejoin(ago int64) {
	d.resize(ago, 0)
	for _, m := range d.Members {
		d.rebalances[0].Members = append(d.rebalances[0].Members, rebalance.Member{MemberID: m.ID, Joined: true})
	}
}

func TestLockoutBeforeGroupCreationIsOnlyACandidate(t *testing.T) {
	const created = now - onsetAgo + 10*second
	c := causeCase{changeLog: restoredACL, open: "accessRevoked", change: func(d *diagnosis) {
		emptied(d)
		d.baseline.FirstSeen = created
		d.rebalances = append(d.rebalances, &rebalance.Rebalance{StartedAt: created, CompletedAt: created})
	}}
	assert.NotContains(t, c.check(t).Text.Summary, "access")
}

func TestEventBeforeGroupCreationIsNoTrigger(t *testing.T) {
	for name, event := range map[string]causeCase{
		"broker restart":   {changeLog: changeLog{onset: []string{registration(2, "kafka-2")}}, change: haltAll},
		"reassignment":     {changeLog: changeLog{onset: []string{reassignFirst}}, change: haltAll},
		"coordinator move": {change: movingCoordinator(onsetAgo)},
		"restored ACL":     triggerCases["access is restored, and the members remain"],
		"deleted ACL":      accessCases["the topic's ACL is deleted"],
	} {
		t.Run(name, func(t *testing.T) {
			answer := func(oldest rebalance.Rebalance) string {
				c := event
				c.change = func(d *diagnosis) {
					event.change(d)
					oldest.CompletedAt = oldest.StartedAt
					d.baseline.FirstSeen, d.rebalances = oldest.StartedAt, []*rebalance.Rebalance{&oldest}
				}
				f := c.check(t)
				encoded, err := json.Marshal([]any{f, f.EvidenceRows})
				require.NoError(t, err)
				return string(encoded)
			}
			const before, after = now - onsetAgo - 10*second, now - onsetAgo + 10*second
			const datesProblem = "began when|ago, when the problem began"
			assert.NotRegexp(t, datesProblem, answer(rebalance.Rebalance{StartedAt: after}))
			want := `began when[^"]*","score":\d+,"leads":true`
			if event.leads != "" { // the summary names the supported cause instead
				want = datesProblem
			}
			assert.Regexp(t, want, answer(rebalance.Rebalance{StartedAt: before}))
			assert.Regexp(t, want, answer(rebalance.Rebalance{StartedAt: after, PreviousEpoch: 7}), "the group is older")
		})
	}
}

func TestRestoredAccessIsAfterRepair(t *testing.T) {
	restored, deleted := triggerCases["access is restored, but the members have left"], accessCases["the group's ACL is deleted"]
	assert.True(t, restored.check(t).IsAfterRepair)
	assert.False(t, deleted.check(t).IsAfterRepair)
}
