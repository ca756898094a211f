package group

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

func TestCrashLoop(t *testing.T) {
	// Three members have each left after the given time, and the current one joined when the last had left.
	restarted := func(failsAfter, joinedAgo int64) func(*diagnosis) {
		return func(d *diagnosis) {
			d.stall(0, 9, joinedAgo+3*failsAfter)
			d.depart("a", "a", "a")
			for i, r := range d.rebalances[:3] {
				r.StartedAt = now - joinedAgo - int64(i)*failsAfter
				r.CompletedAt = r.StartedAt
			}
		}
	}
	testRule(t, "crashLoop", cases{
		"a member outlasts its predecessors":  {restarted(minute, 3*minute), []string{"critical stuck"}},
		"members take 5 min to fail":          {restarted(5*minute, 6*minute), []string{"critical crashLoop"}},
		"a member outlasts them, without lag": {func(d *diagnosis) { restarted(minute, 3*minute)(d); d.withoutLag() }, nil},
		"a member outlasts them, and then another joins": {func(d *diagnosis) {
			restarted(minute, 3*minute)(d)
			d.Rebalancing = &pipeline.Rebalancing{State: groups.PreparingRebalance, Since: now - second}
			d.withoutLag()
		}, []string{"info rebalanceWaiting"}},
		"the next member has only just started": {func(d *diagnosis) {
			restarted(minute, 5*minute)(d)
			join := &rebalance.Rebalance{StartedAt: now - second, CompletedAt: now - second, Members: []rebalance.Member{{MemberID: "a", Joined: true}}}
			d.rebalances = append([]*rebalance.Rebalance{join}, d.rebalances...)
		}, []string{"critical crashLoop"}},
		"poison pill moves between members": {
			func(d *diagnosis) { d.stall(0, 9, minute); d.depart("a", "b", "c") }, []string{"critical crashLoop"},
		},
		"crash loop before the first commit": {func(d *diagnosis) {
			d.offsets, d.lag = nil, nil
			d.uncommitted = []lag.Uncommitted{{Topic: "orders", Messages: 9}}
			d.depart("a", "a", "a")
		}, []string{"warning crashLoop"}},
		"crash loop on a new message before the first commit": {func(d *diagnosis) {
			d.offsets, d.lag = nil, nil
			d.uncommitted = []lag.Uncommitted{{Topic: "orders", Messages: 9, DeliveredAt: now - minute}}
			d.depart("a", "a", "a")
		}, []string{"critical crashLoop"}},
		"restarts with an idle partition": {func(d *diagnosis) { d.offsets[0].UnchangedSince = now - minute; d.depart("a", "a", "a") }, nil},
		"crash loop without lag": {
			func(d *diagnosis) { d.stall(0, 9, minute); d.withoutLag(); d.depart("a", "a", "a") }, []string{"warning crashLoop"},
		},
		"deployment without lag":          {func(d *diagnosis) { d.stall(0, 9, minute); d.withoutLag(); d.depart("a", "b", "c") }, nil},
		"long idle partition without lag": {func(d *diagnosis) { d.stall(0, 9, hour); d.withoutLag(); d.depart("a", "a", "a") }, nil},
	},
		describeCrashLoop("g", crashLoop{At: samplePositions[:1], Departures: 6}),
		describeCrashLoop("g", crashLoop{At: []wording.Position{{Topic: "orders", Offset: -1}}, Departures: 3}),
		describeCrashLoop("g", crashLoop{At: samplePositions, Departures: 3, HasBacklog: true}),
		describeCrashLoop("g", crashLoop{At: []wording.Position{{Topic: "orders", Offset: -1}}, Departures: 3, HasMessages: true}),
	)
}

func TestOnlyACrashLoopOfNewMembersIsSentEarly(t *testing.T) {
	for name, c := range map[string]struct {
		// newMembers is the number of the three departed owners that joined during the stall.
		newMembers             int
		ranFor, commitInterval int64
		want                   int64
	}{
		"restarted members fail again": {2, hour, 5 * second, 15 * second},
		"a group that commits rarely":  {2, hour, 15 * second, 30 * second},
		"a group that commits often":   {2, hour, second, 10 * second},
		"a deployment":                 {0, hour, 5 * second, 0},
		"a deployment and a rollback":  {1, hour, 5 * second, 0},
		"a group without a habit":      {2, minute, 5 * second, 0},
	} {
		d := healthy(newCluster(t))
		d.baseline = runningFor(c.ranFor, c.commitInterval)
		d.stall(0, 9, minute)
		d.depart("a", "a", "a")
		for i, r := range d.rebalances[:c.newMembers] {
			r.Members[0].MemberID = fmt.Sprint("new-", i)
			earlier := d.rebalances[i+1]
			earlier.Members = append(earlier.Members, rebalance.Member{MemberID: r.Members[0].MemberID, Joined: true})
		}
		d.run()
		require.Equal(t, engine.Kind("crashLoop"), d.Findings[0].Kind, name)
		assert.Equal(t, c.want, d.Findings[0].Pending, name)
	}
}

func TestSecondCrashOfASteadyGroup(t *testing.T) {
	for name, c := range map[string]struct {
		stalledFor, ranFor, lasted int64
		isLoop                     bool
	}{
		"the replacement crashes on startup": {100 * second, hour, 45 * second, true},
		"the replacement is rolled back":     {100 * second, hour, 30 * second, false},
		"the replacement is killed later":    {100 * second, hour, 70 * second, false},
		"the stall is short":                 {70 * second, hour, 45 * second, false},
		"a group without a habit":            {100 * second, minute, 45 * second, false},
	} {
		d := healthy(newCluster(t))
		d.baseline = runningFor(c.ranFor, 5*second)
		d.stall(0, 9, c.stalledFor)
		d.depart("a", "a")
		last, first := d.rebalances[0], d.rebalances[1]
		last.Members[0].MemberID, last.Members[0].SessionTimeoutMs = "new", 45*second
		first.StartedAt = last.StartedAt - c.lasted
		first.CompletedAt, first.Members = first.StartedAt, append(first.Members, rebalance.Member{MemberID: "new", Joined: true})
		d.run()
		isLoop := slices.ContainsFunc(d.Findings, func(f engine.Finding) bool { return f.Kind == "crashLoop" && f.Pending == 15*second })
		assert.Equal(t, c.isLoop, isLoop, name)
	}
}
