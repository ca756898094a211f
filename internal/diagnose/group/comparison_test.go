package group

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

// turnover describes a group whose only member stops, and is followed by members that fail. Times are relative to the onset.
type turnover struct {
	// stalled lists the partitions that stop. If it is nil, all do.
	stalled []int
	// quietFor is how long no message arrives after the last commit.
	quietFor int64
	// oldStays is when the old member is removed, and firstJoins how much later its first successor joins.
	oldStays, firstJoins int64
	// lasts is how long each successor stays. pollInterval defaults to 5 min, and the session timeout is 45 s.
	lasts, pollInterval int64
	// newHost is the successors' address, if it differs from the old member's. With "*", each has its own.
	newHost string
	// isStatic gives all members an instance ID, and keepsID gives all successors one member ID.
	isStatic, keepsID bool
	// survives is set if the first successor is still a member.
	survives bool
	// hasTwoConsumers splits each member into two, which share its host and its partitions.
	hasTwoConsumers bool
}

const failedAttempts = 4

// halfOf returns a member that joins or leaves like m, with some of its partitions.
func halfOf(m rebalance.Member, suffix string, numbers ...int32) rebalance.Member {
	m.MemberID += suffix
	if m.Joined {
		m.After = orders(numbers...)
	} else {
		m.Before = orders(numbers...)
	}
	return m
}

func (c turnover) apply(d *diagnosis) {
	d.addReaderAhead()
	if c.stalled == nil {
		c.stalled = everyOffset
	}
	const onset = now - onsetAgo
	for _, number := range c.stalled {
		waited := onsetAgo - c.quietFor
		d.stall(number, 600, onsetAgo).Age = lag.Age{Least: waited, Likely: waited, Most: waited}
		d.offsets[number].CommitTimestamp = onset
	}
	all := orders(0, 1, 2, 3, 4, 5, 6, 7)
	d.Members, d.rebalances = nil, nil
	bump := func(at int64, m rebalance.Member) {
		members := []rebalance.Member{m}
		if c.hasTwoConsumers {
			members = []rebalance.Member{halfOf(m, "a", 0, 1, 2, 3), halfOf(m, "b", 4, 5, 6, 7)}
		}
		d.rebalances = slices.Insert(d.rebalances, 0, &rebalance.Rebalance{
			Type: groups.Classic, PreviousEpoch: int32(len(d.rebalances)), StartedAt: at, CompletedAt: at, Members: members,
		})
	}
	stay := func(id, host string, from, until int64) {
		m := rebalance.Member{
			MemberID: id, ClientID: "app", ClientHost: host, SessionTimeoutMs: 45 * second, RebalanceTimeoutMs: int32(cmp.Or(c.pollInterval, 5*minute)),
		}
		if c.isStatic {
			m.InstanceID = "app-0"
		}
		joining, leaving := m, m
		joining.Joined, joining.After = true, all
		bump(from, joining)
		if until == 0 {
			d.Members = []*groups.Member{{
				ID: id, ClientID: m.ClientID, ClientHost: host, SessionTimeoutMs: m.SessionTimeoutMs, SubscribedTopics: []string{"orders"},
				Assigned: all, Classic: &groups.ClassicMember{},
			}}
			return
		}
		leaving.Left, leaving.Before, leaving.AdvancedAt = true, all, onset
		if len(c.stalled) < len(everyOffset) {
			leaving.AdvancedAt = until
		}
		bump(until, leaving)
	}
	at := onset + c.oldStays
	stay("old", "/10.0.0.1", now-2*hour, at)
	at += cmp.Or(c.firstJoins, 5*second)
	if c.survives {
		stay("new", "/10.0.0.1", at, 0)
		return
	}
	for i := range failedAttempts {
		id, host := fmt.Sprint("new-", i), cmp.Or(c.newHost, "/10.0.0.1")
		if c.keepsID {
			id = "new"
		}
		if host == "*" {
			host = fmt.Sprint("/10.0.1.", i)
		}
		stay(id, host, at, at+c.lasts)
		at += c.lasts + 20*second
	}
}

// comparisonCase is a causeCase that also lists all suspects, in order.
type comparisonCase struct {
	change                    func(*diagnosis)
	leads, suspects, ruledOut string
}

const unsettled = "badRecord application deployment"

var comparisonCases = map[string]comparisonCase{
	"owners die on one partition": {
		change: turnover{stalled: []int{2}, oldStays: second, lasts: 2 * second}.apply, leads: "badRecord", ruledOut: "slowProcessing",
	},
	"owners are killed on one partition": {
		change: turnover{stalled: []int{2}, oldStays: 46 * second, lasts: 46 * second}.apply, leads: "badRecord", ruledOut: "slowProcessing",
	},
	"owners die on all partitions of one leader": {
		change: turnover{stalled: []int{4, 5, 6, 7}, oldStays: second, lasts: 2 * second}.apply, suspects: "badRecord application brokerUnreachable",
	},
	"owners die on one partition whose offset has been deleted": {
		change: func(d *diagnosis) {
			turnover{stalled: []int{2}, oldStays: second, lasts: 2 * second}.apply(d)
			d.lag.Partitions[2].OutOfRangeSince = now - onsetAgo
		},
		leads: "offsetNotReset",
	},
	"the sole owner and its successors die alike": {
		change: turnover{oldStays: second, lasts: 2 * second}.apply, suspects: unsettled, ruledOut: "slowProcessing",
	},
	"the sole owner dies on the first message after a quiet period": {
		change: turnover{quietFor: 90 * second, oldStays: 91 * second, lasts: 2 * second}.apply, suspects: unsettled,
	},
	"the members move to a new host, and die there": {
		change: turnover{oldStays: second, lasts: 2 * second, newHost: "/10.0.0.9"}.apply, leads: "deployment",
	},
	"every restart is on a new host": {change: turnover{oldStays: second, lasts: 2 * second, newHost: "*"}.apply, suspects: unsettled},
	"the old member leaves before the next message": {
		change: turnover{quietFor: 3 * second, oldStays: second, lasts: 2 * second}.apply, leads: "deployment",
	},
	"a group that has scaled to zero starts for a message that it fails on": {
		change:   turnover{quietFor: 4 * minute, oldStays: minute, firstJoins: 3*minute + 5*second, lasts: 2 * second, newHost: "/10.0.0.9"}.apply,
		suspects: unsettled,
	},
	"an autoscaler restarts a consumer within 2 minutes, for a message that it fails on": {
		change: turnover{quietFor: 90 * second, oldStays: minute, firstJoins: 35 * second, lasts: 2 * second}.apply, suspects: unsettled,
	},
	"a consumer is evicted, and its new pod keeps dying": {
		change: turnover{oldStays: 46 * second, lasts: 46 * second, newHost: "/10.0.0.9"}.apply, suspects: unsettled,
	},
	"every restart is on a new host, with two consumers": {
		change: turnover{oldStays: second, lasts: 2 * second, newHost: "*", hasTwoConsumers: true}.apply, suspects: "deployment application",
	},
	"the sole old member runs on, and new ones die at once": {
		change: turnover{oldStays: 90 * second, lasts: 2 * second}.apply, suspects: "application brokerUnreachable",
	},
	"the old members run on, and new ones die at once": {
		change: turnover{oldStays: 90 * second, lasts: 2 * second, hasTwoConsumers: true}.apply, leads: "application",
	},
	"the old members shut down slowly, and new ones die at once": {
		change: turnover{oldStays: 25 * second, lasts: 2 * second, hasTwoConsumers: true}.apply, suspects: "application deployment",
	},
	"owners die on all partitions but one": {
		change: turnover{stalled: []int{0, 1, 2, 3, 4, 5, 6}, oldStays: second, lasts: 2 * second}.apply, suspects: "badRecord application brokerUnreachable",
	},
	"one partition stalls, and its member has just restarted": {
		change: turnover{stalled: []int{2}, oldStays: onsetAgo - 8*second, survives: true}.apply, suspects: "badRecord slowProcessing memberStopped",
	},
	"one partition stalls, and its second owner has just left": {
		change: func(d *diagnosis) {
			turnover{stalled: []int{2}, oldStays: 4 * minute, survives: true}.apply(d)
			d.Type, d.State, d.Classic = groups.Consumer, groups.Reconciling, nil
			d.Members[0].ID, d.Members[0].Classic = "other", nil
			d.Members[0].Assigned, d.Members[0].Target = orders(4, 5, 6, 7), d.Members[0].Assigned
			d.rebalances = slices.Insert(d.rebalances, 0, &rebalance.Rebalance{
				Type: d.Type, PreviousEpoch: 5, StartedAt: now - second,
				Members: []rebalance.Member{{MemberID: "new", Before: orders(0, 1, 2, 3), Left: true, AdvancedAt: now - second}},
			})
		},
		suspects: "badRecord slowProcessing memberStopped",
	},
	"the old member may have been killed, and new ones leave at once": {
		change: turnover{oldStays: 46 * second, lasts: 2 * second}.apply, suspects: "application deployment",
	},
	"each owner retries for as long as the old one": {
		change: turnover{oldStays: 90 * second, lasts: 90 * second}.apply, suspects: "badRecord application",
	},
	"a static member may have restarted unnoticed": {
		change: turnover{oldStays: 90 * second, lasts: 46 * second, isStatic: true}.apply, suspects: "badRecord application",
	},
	"each owner lasts its poll interval": {
		change: turnover{oldStays: 75 * second, lasts: 75 * second, pollInterval: 70 * second}.apply, leads: "slowProcessing",
	},
	"the poll interval equals the session timeout": {
		change: turnover{oldStays: 46 * second, lasts: 46 * second, pollInterval: 45 * second}.apply, suspects: "slowProcessing memberStopped badRecord",
	},
	"the poll interval equals the session timeout, and the process returns": {
		change: turnover{oldStays: 46 * second, lasts: 46 * second, pollInterval: 45 * second, keepsID: true}.apply, leads: "slowProcessing",
	},
	"one partition stalls under a living member": {
		change: func(d *diagnosis) { d.addReaderAhead(); d.keepOneMember(); d.halt(2) }, suspects: "badRecord partitionPaused application",
	},
	"one partition stays stalled after a restart": {change: turnover{stalled: []int{2}, oldStays: 4 * minute, survives: true}.apply, leads: "badRecord"},
	"one partition stalls with a restart": {
		change: turnover{stalled: []int{2}, oldStays: second, survives: true}.apply, suspects: "deployment badRecord partitionPaused",
	},
	"one member's partitions stall": {change: func(d *diagnosis) { d.addReaderAhead(); d.halt(1, 5) }, leads: "memberStopped"},
	"one member's partitions stall, and metadata is polled": {
		change:   func(d *diagnosis) { d.addReaderAhead(); d.halt(1, 5); d.PolledMetadata = true },
		suspects: "memberStopped commitsFail partitionPaused",
	},
	"the members on one host stall": {
		change: func(d *diagnosis) {
			d.addReaderAhead()
			d.halt(0, 1, 4, 5)
			d.Members[1].ClientHost = d.Members[0].ClientHost
		},
		leads: "hostStopped",
	},
}

func TestComparison(t *testing.T) {
	var golden strings.Builder
	for _, name := range slices.Sorted(maps.Keys(comparisonCases)) {
		t.Run(name, func(t *testing.T) {
			c := comparisonCases[name]
			f := causeCase{change: c.change, leads: c.leads, ruledOut: c.ruledOut}.check(t)
			var suspects []string
			for _, candidate := range f.Differential.Candidates {
				if candidate.IsSuspect {
					suspects = append(suspects, candidate.Cause)
				}
			}
			assert.Equal(t, c.suspects, strings.Join(suspects, " "))
			require.NotNil(t, f.Comparison)
			fmt.Fprintf(&golden, "# %s\n  why: %s\n  next: %s\n  facts: %s\n", name, f.Answer().Why, engine.JoinSentences(f.Answer().Next, f.Answer().Command),
				engine.JoinSentences(f.Comparison.Scope, f.Comparison.Change, f.Comparison.Outcome))
		})
	}
	ruletest.RequireFile(t, "testdata/comparisons.txt", golden.String())
}

func TestAttempts(t *testing.T) {
	const onset = now - onsetAgo
	f := causeCase{change: turnover{stalled: []int{2}, oldStays: second, lasts: 2 * second}.apply, leads: "badRecord"}.check(t)
	require.Len(t, f.Comparison.Attempts, 1+failedAttempts)
	assert.Equal(t, []rootcause.Attempt{
		{MemberID: "old", ClientID: "app", Host: "/10.0.0.1", From: now - 2*hour, Until: onset + second, IsIncumbent: true, Elsewhere: rootcause.UnknownProgress},
		{MemberID: "new-0", ClientID: "app", Host: "/10.0.0.1", From: onset + 6*second, Until: onset + 8*second, Elsewhere: rootcause.Advanced},
	}, f.Comparison.Attempts[:2])

	f = causeCase{change: turnover{oldStays: second, lasts: 2 * second}.apply}.check(t)
	for _, a := range f.Comparison.Attempts {
		assert.Equal(t, rootcause.DidNotAdvance, a.Elsewhere, a.MemberID)
	}
}

// A gap in the records may hide any number of members, and polls miss those that live for seconds.
func TestAttemptsNeedEveryRecord(t *testing.T) {
	for name, hide := range map[string]func(*diagnosis){
		"compacted": func(d *diagnosis) { d.rebalances[0].RecordsMissing = true },
		"polled":    func(d *diagnosis) { d.Polled = true },
	} {
		t.Run(name, func(t *testing.T) {
			f := causeCase{open: "slowProcessing", change: func(d *diagnosis) {
				turnover{stalled: []int{2}, oldStays: second, lasts: 2 * second}.apply(d)
				hide(d)
			}}.check(t)
			assert.Empty(t, cmp.Or(f.Comparison, new(rootcause.Comparison)).Attempts)
		})
	}
}
