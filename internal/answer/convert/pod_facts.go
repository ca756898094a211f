package convert

import (
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/web/api"
)

// PodReference converts a reference, which may be nil, to its API form.
func PodReference(r *podfacts.Reference) *api.PodReference {
	if r == nil {
		return nil
	}
	return &api.PodReference{
		Cause: string(r.Cause), Pods: r.Pods, Members: r.Members, Revision: r.Revision, StoppedAt: api.Time(r.StoppedAt), Step: string(r.Step),
	}
}

// PodFacts converts facts to their API form.
func PodFacts(f *podfacts.Facts) *api.PodFacts {
	out := &api.PodFacts{
		Onset: api.Time(f.Onset), MayBeCopy: f.MayBeCopy, IsJob: f.IsJob, IsStatefulSet: f.IsStatefulSet, IsScaledByKEDA: f.IsScaledByKEDA,
		IsSuspended: f.IsSuspended, IsScaledToZero: f.IsScaledToZero, CannotCreatePods: f.CannotCreatePods, FormerReplicas: f.FormerReplicas,
		Revision: f.Revision, RestorableRevision: f.RestorableRevision, IsPausedByKEDA: f.IsPausedByKEDA,
	}
	for _, r := range f.Rollouts {
		out.Rollouts = append(out.Rollouts, api.PodRollout{Revision: r.Revision, At: api.Time(r.At)})
	}
	for _, p := range f.Pods {
		t := &p.Trouble
		out.Pods = append(out.Pods, api.PodState{
			CreatedAt: api.Time(p.CreatedAt), StartedAt: api.Time(p.StartedAt), Revision: p.Revision, IsActive: p.IsActive, IsRunning: p.IsRunning,
			HeldMember: p.HeldMember, Trouble: api.PodTrouble{
				Cause: string(t.Cause), IsOfContainer: t.IsOfContainer, HasRestarted: t.HasRestarted, IsLoop: t.IsLoop, EndedAt: api.Time(t.EndedAt),
				WasKilled: t.WasKilled, HasMemoryLimit: t.HasMemoryLimit, LivenessFailedAt: api.Time(t.LivenessFailedAt), IsOfProxy: t.IsOfProxy,
			},
		})
	}
	for _, m := range f.Members {
		e := &m.Exit
		out.Members = append(out.Members, api.PodMember{
			MemberID: m.ID, HasPod: m.HasPod, Pod: m.Pod, FirstSeen: api.Time(m.FirstSeen), SawJoin: m.SawJoin, LeftAt: api.Time(m.LeftAt),
			Exit: api.PodExit{Cause: string(e.Cause), At: api.Time(e.At), Pod: e.Pod, Revision: e.Revision, IsOfContainer: e.IsOfContainer},
		})
	}
	return out
}

// podFactsAbout reverses PodFacts. It returns nil if in is nil or invalid.
func podFactsAbout(in *api.PodFacts, group string) *podfacts.Facts {
	if in == nil {
		return nil
	}
	f := &podfacts.Facts{
		Group: group, Onset: int64(in.Onset), MayBeCopy: in.MayBeCopy, IsJob: in.IsJob, IsStatefulSet: in.IsStatefulSet,
		IsScaledByKEDA: in.IsScaledByKEDA, IsSuspended: in.IsSuspended, IsScaledToZero: in.IsScaledToZero, CannotCreatePods: in.CannotCreatePods,
		FormerReplicas: in.FormerReplicas, Revision: in.Revision, RestorableRevision: in.RestorableRevision, IsPausedByKEDA: in.IsPausedByKEDA,
	}
	for _, r := range in.Rollouts {
		f.Rollouts = append(f.Rollouts, podfacts.Rollout{Revision: r.Revision, At: int64(r.At)})
	}
	for _, p := range in.Pods {
		t := &p.Trouble
		f.Pods = append(f.Pods, podfacts.Pod{
			CreatedAt: int64(p.CreatedAt), StartedAt: int64(p.StartedAt), Revision: p.Revision, IsActive: p.IsActive, IsRunning: p.IsRunning,
			HeldMember: p.HeldMember, Trouble: podfacts.Trouble{
				Cause: podfacts.Cause(t.Cause), IsOfContainer: t.IsOfContainer, HasRestarted: t.HasRestarted, IsLoop: t.IsLoop,
				EndedAt: int64(t.EndedAt), WasKilled: t.WasKilled, HasMemoryLimit: t.HasMemoryLimit, LivenessFailedAt: int64(t.LivenessFailedAt),
				IsOfProxy: t.IsOfProxy,
			},
		})
	}
	for _, m := range in.Members {
		e := &m.Exit
		f.Members = append(f.Members, podfacts.Member{
			ID: m.MemberID, HasPod: m.HasPod, Pod: m.Pod, FirstSeen: int64(m.FirstSeen), SawJoin: m.SawJoin, LeftAt: int64(m.LeftAt),
			Exit: podfacts.Exit{Cause: podfacts.Cause(e.Cause), At: int64(e.At), Pod: e.Pod, Revision: e.Revision, IsOfContainer: e.IsOfContainer},
		})
	}
	if !f.IsValid() {
		return nil
	}
	return f
}
