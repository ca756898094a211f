package api

import (
	"bytes"
	"encoding/json"
	"errors"
)

// PodFacts holds what Kubernetes says about the workload that runs a group's consumers, without any name, image or message. Pods and
// members are identified by their position, counted from 1. An instance ignores all of the facts if they exceed a limit, refer to a pod
// that they do not list, or have a cause that it does not know.
type PodFacts struct {
	// Onset is when the group's problem began, according to the diagnosis without the pods. It is absent if there was no problem.
	Onset Time `json:"onset,omitzero"`
	// MayBeCopy is true if only its pod template links the workload to the group.
	MayBeCopy bool `json:"mayBeCopy,omitempty"`
	// IsJob is true for a CronJob, a Job or a single pod.
	IsJob bool `json:"job,omitempty"`
	// IsStatefulSet is true for a StatefulSet.
	IsStatefulSet bool `json:"statefulSet,omitempty"`
	// IsScaledByKEDA is true if a KEDA ScaledObject manages the replica count.
	IsScaledByKEDA bool `json:"scaledByKeda,omitempty"`
	// IsPausedByKEDA is true if an annotation of that ScaledObject keeps KEDA from scaling the workload up.
	IsPausedByKEDA bool `json:"pausedByKeda,omitempty"`
	// IsSuspended is true for a suspended CronJob.
	IsSuspended bool `json:"suspended,omitempty"`
	// IsScaledToZero is true if the replica count is 0.
	IsScaledToZero bool `json:"scaledToZero,omitempty"`
	// CannotCreatePods is true if the workload has the condition ReplicaFailure.
	CannotCreatePods bool `json:"cannotCreatePods,omitempty"`
	// FormerReplicas is the replica count before the last scale-down to 0, if an event shows it.
	FormerReplicas int `json:"formerReplicas,omitempty"`
	// Revision is the number of the newest pod template.
	Revision int64 `json:"revision,omitempty"`
	// RestorableRevision is the revision to which a rollback would return, if its template differs.
	RestorableRevision int64 `json:"restorableRevision,omitempty"`
	// Rollouts lists up to 100 rollouts whose time is known, oldest first.
	Rollouts []PodRollout `json:"rollouts,omitempty"`
	// Pods lists the workload's pods, of which there may be 500.
	Pods []PodState `json:"pods,omitempty"`
	// Members lists the group's current and former members, of which there may be 2,000.
	Members []PodMember `json:"members,omitempty"`
}

// maxPodValues is well above the number of JSON values in facts that are within the limits.
const maxPodValues = 100_000

// UnmarshalJSON refuses far too many pods or members before decoding them, because each takes 30 times its shortest encoding in memory.
func (in *PodFacts) UnmarshalJSON(data []byte) error {
	if bytes.Count(data, []byte(",")) > maxPodValues {
		return errors.New("the pod facts have too many values")
	}
	type plain PodFacts
	return json.Unmarshal(data, (*plain)(in))
}

// PodRollout is the start of a change to a new pod template.
type PodRollout struct {
	// Revision is the number of the new template.
	Revision int64 `json:"revision"`
	// At is when the rollout began.
	At Time `json:"at"`
}

// PodState describes a pod that exists now.
type PodState struct {
	// CreatedAt is when the pod was created.
	CreatedAt Time `json:"createdAt,omitzero"`
	// StartedAt is when the kubelet accepted the pod.
	StartedAt Time `json:"startedAt,omitzero"`
	// Revision is the number of the pod's template, if that is known.
	Revision int64 `json:"revision,omitempty"`
	// IsActive is true unless the pod has ended, or is being deleted and can be replaced.
	IsActive bool `json:"active,omitempty"`
	// IsRunning is true for the phase Running.
	IsRunning bool `json:"running,omitempty"`
	// HeldMember is true if a current or former member has run in the pod.
	HeldMember bool `json:"heldMember,omitempty"`
	// Trouble is absent if the consumer may be running normally.
	Trouble PodTrouble `json:"trouble,omitzero"`
}

// PodTrouble is what keeps one pod from consuming.
type PodTrouble struct {
	// Cause is oomKilled, crashed, probeFailed, imagePull, cannotStart, unschedulable, nodeDown or stuckTerminating.
	Cause string `json:"cause"`
	// IsOfContainer is true unless the trouble precedes the containers.
	IsOfContainer bool `json:"container,omitempty"`
	// IsOfProxy is true if that container is a service mesh's proxy.
	IsOfProxy bool `json:"proxy,omitempty"`
	// HasRestarted is true if that container is running again.
	HasRestarted bool `json:"restarted,omitempty"`
	// IsLoop is true if the container keeps ending after short runs.
	IsLoop bool `json:"loop,omitempty"`
	// EndedAt is when the container's last run ended.
	EndedAt Time `json:"endedAt,omitzero"`
	// WasKilled is true if that run's exit code means SIGKILL.
	WasKilled bool `json:"killed,omitempty"`
	// HasMemoryLimit is true if the container has a memory limit.
	HasMemoryLimit bool `json:"memoryLimit,omitempty"`
	// LivenessFailedAt is when the liveness probe that has restarted the container first failed.
	LivenessFailedAt Time `json:"livenessFailedAt,omitzero"`
}

// PodMember links a current or former member to the pods.
type PodMember struct {
	// MemberID is present for a current member.
	MemberID string `json:"memberId,omitempty"`
	// HasPod is true if the member's address or ID identifies its pod, which may be gone.
	HasPod bool `json:"hasPod,omitempty"`
	// Pod is the position of that pod, if it still exists.
	Pod int `json:"pod,omitempty"`
	// FirstSeen is the time of the member's join if SawJoin is true, and otherwise later.
	FirstSeen Time `json:"firstSeen,omitzero"`
	// SawJoin is true if the member's join is recorded.
	SawJoin bool `json:"sawJoin,omitempty"`
	// LeftAt is present if the member's departure is recorded.
	LeftAt Time `json:"leftAt,omitzero"`
	// Exit is present if Kubernetes shows why the member left.
	Exit PodExit `json:"exit,omitzero"`
}

// PodExit is the end of a container's run, or of a pod.
type PodExit struct {
	// Cause is oomKilled, crashed, probeFailed, scaledDown, evicted, podDeleted, rollout, nodeDown or restartedInPlace. It is absent
	// for a job that has completed.
	Cause string `json:"cause,omitempty"`
	// At is when the process ended or was signaled.
	At Time `json:"at"`
	// Pod is the pod's position. It is absent if the pod is gone, or if several pods fit.
	Pod int `json:"pod,omitempty"`
	// Revision is the revision whose rollout has replaced the pod.
	Revision int64 `json:"revision,omitempty"`
	// IsOfContainer is true if only a container's run has ended.
	IsOfContainer bool `json:"container,omitempty"`
}

// PodReference identifies the [PodFacts] that a finding rests on.
type PodReference struct {
	// Cause is the same as [Differential.Cause]. It is absent if only the finding's next step concerns a pod.
	Cause string `json:"cause,omitempty"`
	// Pods lists the positions of the failing pods, or of the pod that the next step concerns.
	Pods []int `json:"pods,omitempty"`
	// Members lists the positions of the members whose exits are the cause, newest first.
	Members []int `json:"members,omitempty"`
	// Revision is the revision with whose rollout the failures began.
	Revision int64 `json:"revision,omitempty"`
	// StoppedAt is the last commit of a consumer that hangs.
	StoppedAt Time `json:"stoppedAt,omitzero"`
	// Step says how kubectl can carry out the next step: describePod, readLog, dumpThreads, rollBack, scaleUp, resume,
	// describeScaler or resumeScaler. Later releases may add steps.
	Step string `json:"step,omitempty"`
}
