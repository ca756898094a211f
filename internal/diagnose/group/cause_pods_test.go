package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"slices"
	"testing"
)

// failing adds four pods to a change, of which the first few have a trouble. Each has held one of the members a to d.
func failing(change func(*diagnosis), count int, cause podfacts.Cause, edits ...func(*podfacts.Facts)) func(*diagnosis) {
	return func(d *diagnosis) {
		change(d)
		all := &podfacts.Facts{Group: d.ID, Onset: now - onsetAgo, Revision: 2}
		for i, id := range []string{"a", "b", "c", "d"} {
			p := podfacts.Pod{CreatedAt: now - hour, StartedAt: now - hour, Revision: 2, IsActive: true, IsRunning: true, HeldMember: true}
			if i < count {
				p.Trouble = podfacts.Trouble{Cause: cause, IsOfContainer: true, IsLoop: true, EndedAt: now - minute, HasMemoryLimit: true}
			}
			m := podfacts.Member{ID: id, HasPod: true, Pod: i + 1, FirstSeen: now - hour, SawJoin: true}
			if len(d.Members) == 0 {
				m.ID, m.LeftAt = "", now-onsetAgo
			}
			all.Pods, all.Members = append(all.Pods, p), append(all.Members, m)
		}
		for _, edit := range edits {
			edit(all)
		}
		d.surroundings.pods = all
	}
}

func rolledOutAtOnset(f *podfacts.Facts) {
	f.Rollouts, f.RestorableRevision = []podfacts.Rollout{{Revision: 2, At: f.Onset}}, 1
	for i := range f.Members {
		f.Members[i].FirstSeen = f.Onset
	}
}

func scaledToZero(f *podfacts.Facts) {
	f.IsScaledToZero, f.FormerReplicas, f.Pods, f.Members = true, 4, nil, nil
}

func haltFirstMember(d *diagnosis) { d.halt(0, 4) }

var podCases = map[string]struct {
	causeCase
	// next is a part of the next step.
	next string
	step podfacts.Step
}{
	"all pods run out of memory": {
		causeCase{change: failing(haltAll, 4, podfacts.OOMKilled), leads: "oomKilled", place: inApplication}, "Raise the memory limit", "",
	},
	"a new limit would restart members that may not have committed": {
		causeCase{change: failing(haltFirstMember, 1, podfacts.OOMKilled), leads: "oomKilled", open: "commitsFail"},
		"Find out what uses the memory", podfacts.DescribePod,
	},
	"all pods crash since a rollout": {
		causeCase{change: failing(emptied, 4, podfacts.Crashed, rolledOutAtOnset), leads: "crashed", place: inApplication},
		"revision 1 is safe", podfacts.RollBack,
	},
	"a rollback would restart members that may not have committed": {
		causeCase{change: failing(haltFirstMember, 1, podfacts.Crashed, rolledOutAtOnset), leads: "crashed", open: "commitsFail"},
		"why it exits", podfacts.ReadLog,
	},
	"the pods crash because of a deleted ACL": {
		causeCase{changeLog: changeLog{appMayRead, []string{deleteACL(1)}}, change: failing(emptied, 4, podfacts.Crashed), leads: "accessRevoked", place: inCluster},
		"restore", "",
	},
	"the pod crashes on a poison pill": {
		causeCase{change: failing(reporting(haltFirst, clientfacts.Undecodable, past(0, 0)), 1, podfacts.Crashed), leads: "badRecord"},
		"dead letter", "",
	},
	"the pods say more than the logged crash": {
		causeCase{change: failing(reporting(emptied, clientfacts.Failed, fatal), 4, podfacts.OOMKilled), leads: "oomKilled"}, "memory", "",
	},
	"the failing pod owns no stalled partition": {
		causeCase{change: failing(func(d *diagnosis) { d.halt(1, 5) }, 1, podfacts.Crashed), suspect: "memberStopped"}, "thread dump", podfacts.DumpThreads,
	},
	"a lost node is no fault of the rollout": {
		causeCase{change: failing(emptied, 4, podfacts.NodeDown, rolledOutAtOnset), leads: "nodeDown"}, "Check the pod's node", podfacts.DescribePod,
	},
	"KEDA is paused": {
		causeCase{change: failing(emptied, 0, "", scaledToZero, func(f *podfacts.Facts) { f.IsPausedByKEDA = true }), leads: "scaledDown"},
		"end the pause", podfacts.ResumeScaler,
	},
	"the workload is scaled to zero": {
		causeCase{change: failing(emptied, 0, "", scaledToZero), leads: "scaledDown", place: inApplication}, "scale it up", podfacts.ScaleUp,
	},
}

func stepOf(r *podfacts.Reference) podfacts.Step {
	if r == nil {
		return ""
	}
	return r.Step
}

func TestPodCauses(t *testing.T) {
	for name, c := range podCases {
		t.Run(name, func(t *testing.T) {
			f := c.check(t)
			assert.Contains(t, f.Answer().Next, c.next)
			assert.Equal(t, c.step, stepOf(f.Pods))
		})
	}
}

// reconsidered diagnoses a case without its pods, and then adds them to one finding.
func reconsidered(t *testing.T, c causeCase, kind engine.Kind) Conclusion {
	d := c.play(t)
	c.change(d)
	pods := d.surroundings.pods
	d.surroundings.pods = nil
	d.run()
	f := &d.Findings[slices.IndexFunc(d.Findings, func(f engine.Finding) bool { return f.Kind == kind })]
	return DiagnoseWithPods(&Earlier{Problem: *d.inquire(f).problemForPods(), Place: f.Place, Candidates: f.Differential.Candidates}, pods)
}

// TestReconsiderAgreesWithInquiry compares the two ways to add the pods to a diagnosis.
func TestReconsiderAgreesWithInquiry(t *testing.T) {
	for name, c := range podCases {
		t.Run(name, func(t *testing.T) {
			want := c.check(t)
			got := reconsidered(t, c.causeCase, want.Kind)
			assert.Equal(t, want.Pods, got.Pods)
			assert.Equal(t, want.Severity, got.Severity)
			assert.Equal(t, want.Differential.Candidates[0].Cause, got.Candidates[0].Cause)
			if want.Pods != nil {
				assert.Equal(t, want.Answer().Next, got.Next)
			}
		})
	}
}

func TestNoRestartWhilePodsCannotStart(t *testing.T) {
	next := func(change func(*diagnosis)) string {
		return causeCase{change: change, leads: "offsetNotReset"}.check(t).Answer().Next
	}
	mayBeAhead := reporting(haltAll, clientfacts.OutOfRange, past(0, 0))
	require.Regexp(t, `^Compare the committed offsets`, next(mayBeAhead))
	outOfRange := func(d *diagnosis) { mayBeAhead(d); d.lag.Partitions[0].Start = 900 }
	require.Regexp(t, `^Restart`, next(outOfRange))
	cannotPull := failing(outOfRange, 4, podfacts.ImagePull)
	assert.NotRegexp(t, `^Restart`, next(cannotPull))
	assert.Regexp(t, `^Search the log`, reconsidered(t, causeCase{change: cannotPull}, "stuck").Next)
}

func TestFailingPodsAreMeantToRun(t *testing.T) {
	justEmptied := func(d *diagnosis) {
		d.stall(0, 9, 20*second)
		d.empty(20 * second)
	}
	severity := func(change func(*diagnosis), isIgnored bool) engine.Severity {
		d := changeLog{}.play(t)
		change(d)
		d.settings.Ignore = isIgnored
		d.run()
		i := slices.IndexFunc(d.Findings, func(f engine.Finding) bool { return f.Kind == "noConsumers" })
		require.GreaterOrEqual(t, i, 0)
		return d.Findings[i].Severity
	}
	assert.Equal(t, engine.Info, severity(justEmptied, false))
	assert.Equal(t, engine.Warning, severity(failing(justEmptied, 4, podfacts.Crashed), false))
	assert.Equal(t, engine.Info, severity(failing(justEmptied, 4, podfacts.Crashed), true))
	assert.Equal(t, engine.Info, severity(failing(justEmptied, 0, "", scaledToZero), false))
}

func TestPodsMayExplainOnlyAVagueFinding(t *testing.T) {
	assert.True(t, PodsMayExplain("noConsumers", "", rootcause.UnknownPlace))
	assert.True(t, PodsMayExplain("rebalanceStorm", "membersRestart", inApplication))
	assert.False(t, PodsMayExplain("stuck", "badRecord", inApplication))
	assert.False(t, PodsMayExplain("stuck", "", inCluster))
	assert.False(t, PodsMayExplain("topicMissing", "", rootcause.UnknownPlace))
}
