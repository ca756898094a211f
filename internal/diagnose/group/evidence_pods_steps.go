package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"slices"
)

func shownByPods(r podfacts.Reference, clause string) fact {
	f := infer.Recorded(clause, "")
	f.Pods = &infer.PodEvidence{Reference: r}
	return f
}

// podPredicates says what has happened to one pod, and to several.
var podPredicates = map[podfacts.Cause][2]string{
	podfacts.OOMKilled:     {"was OOM-killed", "were OOM-killed"},
	podfacts.Crashed:       {"has crashed", "have crashed"},
	podfacts.ProbeFailed:   {"was restarted by a failing probe", "were restarted by a failing probe"},
	podfacts.ImagePull:     {"cannot pull its image", "cannot pull their image"},
	podfacts.CannotStart:   {"cannot start", "cannot start"},
	podfacts.Unschedulable: {"cannot be scheduled", "cannot be scheduled"},
	podfacts.NodeDown:      {"is on a node that is not ready", "are on a node that is not ready"},
	podfacts.Terminating:   {"is stuck in Terminating", "are stuck in Terminating"},
	podfacts.Restarted:     {0: "was restarted in place"},
	podfacts.ScaledDown:    {0: "was stopped by a scale-down"},
	podfacts.Evicted:       {0: "was evicted"},
	podfacts.PodDeleted:    {0: "was deleted or evicted"},
	podfacts.RolledOut:     {0: "was replaced in a rollout"},
}

const findOutWhyItExits = "Find out why it exits."

// troubleFact returns the fact that some pods fail for one reason.
func (p *podInquiry) troubleFact(failing []int) fact {
	first := p.Pod(failing[0])
	t := &first.Trouble
	clause := "one of its pods " + podPredicates[t.Cause][0]
	if len(failing) > 1 {
		clause = fmt.Sprintf("%d of its pods %s", len(failing), podPredicates[t.Cause][1])
	}
	if t.IsOfProxy {
		clause = "the mesh proxy in one of its pods " + podPredicates[t.Cause][0]
	}
	f := shownByPods(podfacts.Reference{Cause: t.Cause, Pods: failing}, clause)
	e := f.Pods
	e.IsFailing, e.CheckStep = true, podfacts.DescribePod
	e.IsOfProxy = t.IsOfProxy
	switch t.Cause {
	case podfacts.OOMKilled:
		e.Action = p.effectOfNewTemplate(failing)
		if !t.HasMemoryLimit {
			f.RefinedFix = "The container has no memory limit. Check the node's free memory, and give the container a memory request."
		} else if t.IsOfProxy {
			f.RefinedFix = "Raise the proxy's memory limit."
		}
	case podfacts.Crashed:
		f.RefinedCheck, e.CheckStep = findOutWhyItExits, podfacts.ReadLog
		if t.WasKilled {
			f.RefinedCheck, e.CheckStep = "Its exit code means SIGKILL. Look for a failed probe, or a lack of memory on the node.", podfacts.DescribePod
		}
	case podfacts.ProbeFailed:
		if e.StoppedAt = p.stoppedBeforeProbe(first); e.StoppedAt > 0 {
			e.Cause, e.CheckStep = podfacts.Hung, podfacts.DumpThreads
			f.Clause = "a consumer hangs, which makes its liveness probe fail"
			return f
		}
	}
	isOfTemplate := t.Cause != podfacts.NodeDown && t.Cause != podfacts.Terminating
	if r := p.rolloutBehind(failing); r != nil && isOfTemplate {
		return p.sinceRollout(f, r)
	}
	return f
}

// effectOfNewTemplate returns what a change of the pod template does to the group. It restarts every pod, which is no loss for those
// that are failing anyway.
func (p *podInquiry) effectOfNewTemplate(failing []int) infer.Actions {
	runsElsewhere := func(m podfacts.Member) bool { return m.ID != "" && !slices.Contains(failing, m.Pod) }
	if len(failing) < len(p.activePods()) && slices.ContainsFunc(p.Members, runsElsewhere) {
		return infer.RestartsMembers
	}
	return 0
}

// sinceRollout adds the rollout with which a fact began. The fix becomes a rollback, unless that would restore the same template.
func (p *podInquiry) sinceRollout(f fact, r *podfacts.Rollout) fact {
	f.Clause += fmt.Sprint(" since the rollout of revision ", r.Revision)
	f.Pods.Revision = r.Revision
	if p.RestorableRevision == 0 {
		return f
	}
	f.RefinedFix = fmt.Sprintf("If revision %d is safe to restore, roll back to it.", p.RestorableRevision)
	if p.IsStatefulSet { // its controller waits for the failing pod to become ready
		f.RefinedFix = fmt.Sprintf("If revision %d is safe to restore, roll back to it, and then delete the failing pods.", p.RestorableRevision)
	}
	f.Pods.Step, f.Pods.Action = podfacts.RollBack, p.effectOfNewTemplate(f.Pods.Pods)
	return f
}

// exitFact returns the fact that some members, newest first, have left for one reason. Kubernetes shows why they left, but not that
// their departure caused the problem.
func (p *podInquiry) exitFact(members []int) fact {
	cause := p.SharedExit(members)
	if cause == "" {
		return fact{}
	}
	f := shownByPods(podfacts.Reference{Cause: cause, Members: members}, "a member's pod "+podPredicates[cause][0])
	switch cause {
	case podfacts.Crashed:
		f.RefinedCheck = "Find out why it exited."
	case podfacts.OOMKilled:
		f.Pods.Action = p.effectOfNewTemplate(nil)
	}
	return f
}

func (p *podInquiry) zeroReplicasFact() fact {
	f := shownByPods(podfacts.Reference{Cause: podfacts.ScaledDown}, "its workload is scaled to 0 replicas")
	f.RefinedFix = "If it should be running, scale it up."
	switch {
	case p.IsPausedByKEDA:
		f.RefinedFix, f.Pods.Step = "If it should be running, end the pause.", podfacts.ResumeScaler
	case p.IsScaledByKEDA: // it would scale the workload down again
		f.RefinedFix, f.Pods.Step = "Find out why KEDA does not scale it up.", podfacts.DescribeScaler
	case p.FormerReplicas > 0:
		f.Pods.Step = podfacts.ScaleUp
	}
	return f
}
