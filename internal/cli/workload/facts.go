package workload

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/podfacts"
)

// This file reduces the workload to facts without text. Their pods and members have the same order as the workload's.

// Facts returns what the rules may know about the workload.
func (w *Workload) Facts() *podfacts.Facts { return w.facts }

func (w *Workload) extractFacts() *podfacts.Facts {
	top := w.top
	f := &podfacts.Facts{
		Group: w.ID, Onset: w.Onset, MayBeCopy: w.via == byTemplate,
		IsJob: w.isJob(), IsStatefulSet: top.kind == statefulSet,
		IsSuspended: top.kind == cronJob && top.Spec.Suspend, IsScaledToZero: top.isScaledToZero(),
		IsScaledByKEDA: w.scaledObjectName() != "", IsPausedByKEDA: len(w.pauses()) > 0,
		CannotCreatePods: top.cannotCreatePods(),
	}
	if e := w.lastScaleToZero(); e != nil && !w.mayBePaused() {
		f.FormerReplicas = scalingOf(e).from
	}
	for _, r := range w.revisions {
		f.Revision = r.number
		if r.previous != nil && r.at > 0 {
			f.Rollouts = append(f.Rollouts, podfacts.Rollout{Revision: r.number, At: r.at})
		}
	}
	if r := w.latestRollout(); r != nil && len(r.changes()) > 0 {
		f.RestorableRevision = r.previous.number
	}
	for _, p := range w.pods {
		f.Pods = append(f.Pods, w.factsOfPod(p))
	}
	for _, m := range w.members {
		f.Members = append(f.Members, w.factsOfMember(m))
	}
	return f
}

// isJob reports whether no controller keeps a number of pods running.
func (w *Workload) isJob() bool {
	return w.top.kind == job || w.top.kind == podKind || w.top.children() == job || w.top.template().Spec.runsToCompletion()
}

func (w *Workload) factsOfPod(p *pod) podfacts.Pod {
	f := podfacts.Pod{
		CreatedAt: int64(p.Metadata.CreationTimestamp), StartedAt: int64(p.Status.StartTime), IsActive: w.isActive(p),
		IsRunning: p.Status.Phase == "Running", HeldMember: w.memberPods[p.name()],
	}
	if r := w.revisionOf(p); r != nil {
		f.Revision = r.number
	}
	t := w.troubleOf(p)
	if t == nil {
		return f
	}
	f.Trouble = podfacts.Trouble{Cause: t.cause, IsLoop: t.isLoop, IsOfContainer: t.status != nil, IsOfProxy: t.isOfProxy}
	if t.status != nil {
		f.Trouble.HasRestarted, f.Trouble.HasMemoryLimit = t.status.State.Running != nil, p.memoryLimit(t.status.Name) != ""
	}
	if t.last != nil {
		f.Trouble.EndedAt, f.Trouble.WasKilled = int64(t.last.FinishedAt), t.last.ExitCode == sigkill
	}
	failsLiveness := func(e *event) bool {
		return e.Reason == "Unhealthy" && e.probe() == "liveness" && e.InvolvedObject.UID == p.Metadata.UID && e.last() >= w.Onset
	}
	if t.cause == probeFailed && t.detail == "liveness" && !t.isOfProxy {
		if i := slices.IndexFunc(w.events, failsLiveness); i >= 0 {
			f.Trouble.LivenessFailedAt = w.events[i].first()
		}
	}
	return f
}

func (w *Workload) factsOfMember(m *member) podfacts.Member {
	f := podfacts.Member{HasPod: m.pod != "", Pod: w.numberOf(m.pod), FirstSeen: m.firstSeen, LeftAt: m.leftAt, SawJoin: m.sawJoin}
	if m.isCurrent {
		f.ID = m.ID
	}
	if e := m.exit; e != nil {
		f.Exit = podfacts.Exit{Cause: e.cause, At: e.at, Pod: w.numberOf(e.pod), IsOfContainer: e.container != ""}
		if e.rollout != nil {
			f.Exit.Revision = e.rollout.number
		}
	}
	return f
}

func (w *Workload) lastScaleToZero() *event {
	return w.lastEvent(func(e *event) bool {
		s := scalingOf(e)
		return s.to == 0 && s.from > 0
	})
}
