// Package podfacts defines what Kubernetes says about a group's consumers, without any name, image or message. The command line
// extracts these facts on the user's machine, and a sidecar uses them for one request. Times are Unix milliseconds. Pods and members
// are identified by their position, counted from 1, so that 0 means none.
package podfacts

import "slices"

// Cause is a reason that Kubernetes shows for a consumer not to run. The values are API, and are also the names of the root causes.
type Cause string

// These are the causes.
const (
	OOMKilled     Cause = "oomKilled"
	Crashed       Cause = "crashed"
	ProbeFailed   Cause = "probeFailed"
	Hung          Cause = "hung"
	ImagePull     Cause = "imagePull"
	CannotStart   Cause = "cannotStart"
	Unschedulable Cause = "unschedulable"
	NodeDown      Cause = "nodeDown"
	Terminating   Cause = "stuckTerminating"
	Restarted     Cause = "restartedInPlace"
	ScaledDown    Cause = "scaledDown"
	Suspended     Cause = "suspended"
	Evicted       Cause = "evicted"
	PodDeleted    Cause = "podDeleted"
	RolledOut     Cause = "rollout"
)

// Facts describes the workload that runs one group's consumers.
type Facts struct {
	Group string
	// Onset is when the group's problem began, according to the diagnosis without the pods, or 0 if it had none.
	Onset int64
	// MayBeCopy is set if only its pod template links the workload to the group. It may then use another Kafka cluster.
	MayBeCopy bool
	// IsJob is set if no controller keeps a number of pods running: for a CronJob, a Job or a single pod.
	IsJob, IsStatefulSet, IsScaledByKEDA bool
	// IsPausedByKEDA is set if an annotation keeps KEDA from scaling the workload up.
	IsPausedByKEDA bool
	// IsSuspended is set for a suspended CronJob. CannotCreatePods is set if the workload has the condition ReplicaFailure.
	IsSuspended, IsScaledToZero, CannotCreatePods bool
	// FormerReplicas is the replica count before the last scale-down to 0, or 0 if no event shows it.
	FormerReplicas int
	// Revision is the number of the newest pod template, or 0. RestorableRevision is the one to which a rollback would return. It is 0
	// if there is none, or if its template is the same.
	Revision, RestorableRevision int64
	// Rollouts is ordered oldest first. It omits the first revision, and the rollouts whose time is not known.
	Rollouts []Rollout
	Pods     []Pod
	// Members holds the group's current and former members.
	Members []Member
}

// Rollout is the start of a change to a new pod template.
type Rollout struct{ Revision, At int64 }

// Pod is a pod that exists now.
type Pod struct {
	// StartedAt is when the kubelet accepted the pod, or 0. Revision is 0 if it is not known.
	CreatedAt, StartedAt, Revision int64
	// IsActive is set unless the pod has ended, or is being deleted and can be replaced. IsRunning is set for the phase Running.
	IsActive, IsRunning bool
	// HeldMember is set if a current or former member has run in the pod.
	HeldMember bool
	// Trouble is the zero value if the consumer may be running normally.
	Trouble Trouble
}

// Trouble is what keeps one pod from consuming.
type Trouble struct {
	Cause Cause
	// IsOfContainer is set unless the trouble precedes the containers. HasRestarted is set if that container is running again.
	IsOfContainer, HasRestarted bool
	// IsOfProxy is set if that container is a service mesh's proxy.
	IsOfProxy bool
	// IsLoop is set if the container keeps ending after short runs.
	IsLoop bool
	// EndedAt is when the container's last run ended, or 0. WasKilled is set if its exit code means SIGKILL.
	EndedAt                   int64
	WasKilled, HasMemoryLimit bool
	// LivenessFailedAt is when the liveness probe that has restarted the container first failed, or 0.
	LivenessFailedAt int64
}

// Member is a current or former member of the group.
type Member struct {
	// ID is the member ID of a current member, and otherwise empty.
	ID string
	// HasPod is set if the member's address or ID identifies its pod. Pod is that pod's number, or 0 if it is gone.
	HasPod bool
	Pod    int
	// FirstSeen is the time of the member's join if SawJoin is set, and otherwise later. LeftAt is 0 unless its departure is recorded.
	FirstSeen, LeftAt int64
	SawJoin           bool
	// Exit is the zero value unless Kubernetes shows why the member left.
	Exit Exit
}

// Exit is the end of a container's run, or of a pod.
type Exit struct {
	// Cause is empty for a job that has completed.
	Cause Cause
	At    int64
	// Pod is 0 if the pod is gone, or if several pods fit. Revision is the revision whose rollout has replaced the pod, or 0.
	Pod           int
	Revision      int64
	IsOfContainer bool
}

// Reference identifies the facts that a finding rests on, so that the command line can name them.
type Reference struct {
	// Cause is empty if the finding has no cause, and only its next step concerns a pod.
	Cause Cause
	// Pods holds the failing pods, or the pod for the next step. Members holds the members whose exits are the cause, newest first.
	Pods, Members []int
	// Revision is the revision with whose rollout the failures began, or 0.
	Revision int64
	// StoppedAt is the last commit of a consumer that hangs, or 0.
	StoppedAt int64
	// Step is empty if no command carries out the finding's next step.
	Step Step
}

// Step is a next step that kubectl can carry out. The values are API.
type Step string

// These are the steps. The first three concern the first pod of a Reference.
const (
	DescribePod    Step = "describePod"
	ReadLog        Step = "readLog"
	DumpThreads    Step = "dumpThreads"
	RollBack       Step = "rollBack"
	ScaleUp        Step = "scaleUp"
	Resume         Step = "resume"
	DescribeScaler Step = "describeScaler"
	ResumeScaler   Step = "resumeScaler"
)

// These limit the facts that a sidecar accepts.
const MaxPods, MaxMembers, MaxRollouts = 500, 2000, 100

var (
	troubleCauses = []Cause{"", OOMKilled, Crashed, ProbeFailed, ImagePull, CannotStart, Unschedulable, NodeDown, Terminating}
	exitCauses    = []Cause{"", OOMKilled, Crashed, ProbeFailed, ScaledDown, Evicted, PodDeleted, RolledOut, NodeDown, Restarted}
)

// IsValid reports whether the facts are within the limits, refer only to their own pods, and have only causes that this release knows.
// A part of the facts is of no use, because many conclusions are about all pods.
func (f *Facts) IsValid() bool {
	if len(f.Pods) > MaxPods || len(f.Members) > MaxMembers || len(f.Rollouts) > MaxRollouts {
		return false
	}
	isPod := func(number int) bool { return 0 <= number && number <= len(f.Pods) }
	isBadPod := func(p Pod) bool { return !slices.Contains(troubleCauses, p.Trouble.Cause) }
	isBadMember := func(m Member) bool {
		return !isPod(m.Pod) || !isPod(m.Exit.Pod) || !slices.Contains(exitCauses, m.Exit.Cause)
	}
	return f.Onset >= 0 && !slices.ContainsFunc(f.Pods, isBadPod) && !slices.ContainsFunc(f.Members, isBadMember)
}
