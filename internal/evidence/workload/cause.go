package workload

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/rules/rootcause"
	"github.com/kraftside/kraftside/web/api"
)

// This file decides whether the workload explains the group's problem.

// Cause is why a group's consumers stop, according to Kubernetes. Its wording may change.
type Cause struct {
	// Cause identifies it. docs/pods.md lists the values.
	Cause string `json:"cause"`
	// Revision is the number of the revision whose rollout it began with, if any.
	Revision int64  `json:"revision,omitempty"`
	Why      string `json:"why"`
	Next     string `json:"next,omitempty"`
	Command  string `json:"command,omitempty"`

	troubles []*trouble
}

// Pod returns the failing pod that Why describes, or "" if no pod is failing now.
func (c *Cause) Pod() string {
	if len(c.troubles) == 0 {
		return ""
	}
	return c.troubles[0].pod.name()
}

// cause returns nil if Kubernetes does not explain the problem.
func (w *Workload) cause() *Cause {
	f := w.problem()
	switch {
	case w.Until != 0 && w.Onset != 0:
		return w.pastCause()
	case f == nil || w.Onset == 0:
		return nil
	}
	symptom := symptomOf(f)
	switch {
	case symptom == "" || symptom == rootcause.Repeating || symptom == rootcause.Skipping:
		return nil
	case len(w.Group.Members) == 0 && len(w.activePods()) == 0:
		return w.causeOfNoPods()
	}
	troubles := w.relevantTroubles(f)
	// A pod that has lost its member says more than any number of pods that never joined.
	if i := slices.IndexFunc(troubles, func(t *trouble) bool { return w.wasMember(t.pod) }); i >= 0 {
		cause := troubles[i].cause
		troubles = slices.DeleteFunc(troubles, func(t *trouble) bool { return t.cause != cause && !w.wasMember(t.pod) })
	}
	if len(troubles) > 0 {
		return w.causeOfTroubles(alike(troubles))
	}
	switch {
	case symptom == rootcause.CannotJoin && f.Severity != "info":
		return w.causeOfNoJoin()
	case symptom == rootcause.Rebalancing && len(w.departed(w.Onset-skew, w.Now)) > 1, hasLostMembers(f):
		return w.causeOfExits(w.departed(w.Onset-rolloutLead, w.Now))
	}
	return nil
}

// pastCause explains a past incident by the first departures in it. Of a pod that kept crashing, only the last run is known.
func (w *Workload) pastCause() *Cause {
	first := w.departed(w.Onset-skew, w.Onset+2*longestSession)
	if c := w.causeOfExits(first); c != nil || len(first) == 0 {
		return c
	}
	crashes := slices.DeleteFunc(w.departed(w.Onset, w.Until), func(m *member) bool { return m.exit == nil || m.exit.container == "" || m.pod != first[0].pod })
	return w.causeOfExits(crashes)
}

func hasLostMembers(f *api.Finding) bool { return f.Supports("membersLost") }

// isTied reports whether a pod has to do with the problem. A template alone may belong to a copy of the application that uses another
// Kafka cluster. Its pods must then have appeared with the problem, and a member's departure must fit, while events can show that.
func (w *Workload) isTied(p *pod) bool {
	hasReplacedMembers := len(w.memberPods) > 0 || len(w.members) == 0 || w.Now-w.Onset > eventLifetime
	created := int64(p.Metadata.CreationTimestamp)
	return w.via != byTemplate || w.wasMember(p) || hasReplacedMembers && created >= w.Onset-rolloutLead && (len(w.memberPods) > 0 || created <= w.Onset+rolloutLead)
}

func (w *Workload) wasMember(p *pod) bool { return w.memberPods[p.name()] }

// relevantTroubles returns the troubles that explain a finding. A failing pod that has never joined takes nothing from the group while
// other pods run, as in a rolling update.
func (w *Workload) relevantTroubles(f *api.Finding) (all []*trouble) {
	active := w.activePods()
	for _, p := range active {
		if t := w.troubleOf(p); t != nil && w.isTied(p) && !w.isLateExit(t) {
			all = append(all, t)
		}
	}
	if len(w.Group.Members) > 0 && len(w.memberPods) == 0 { // the members may run elsewhere
		return nil
	}
	if len(all) == len(active) || hasLostMembers(f) {
		return all
	}
	if len(w.Group.Members) == 0 { // a running pod has not joined either
		return nil
	}
	holdsUp := func(t *trouble) bool {
		return slices.ContainsFunc(w.members, func(m *member) bool {
			isItsPod := m.pod == t.pod.name() || m.exit != nil && m.exit.pod == t.pod.name()
			// A partition that a healthy pod owns is not held up by another pod's crashes, unless those keep the group rebalancing.
			disrupts := m.leftAt >= w.Onset && (f.Kind == "crashLoop" || symptomOf(f) != rootcause.Stalled)
			return isItsPod && (m.isAffected && t.status != nil && (t.status.State.Running == nil || t.isLoop) || disrupts)
		})
	}
	return slices.DeleteFunc(all, func(t *trouble) bool { return !holdsUp(t) })
}

// isLateExit reports whether a container that is running again has ended at another time than the problem began, and only once or
// not since.
func (w *Workload) isLateExit(t *trouble) bool {
	if t.last == nil || t.status.State.Running == nil {
		return false
	}
	delay := int64(t.last.FinishedAt) - w.Onset
	return delay < -longestSession || delay > longestSession && !t.isLoop && t.cause != probeFailed
}

func (w *Workload) causeOfTroubles(all []*trouble) *Cause {
	t := all[0]
	c := &Cause{Cause: t.cause, troubles: all}
	clause, details := w.describeTroubles(all)
	describe := w.cluster.kubectl(w.top.Metadata.Namespace, "describe", "pod", t.pod.name())
	switch t.cause {
	case oomKilled:
		if c.Next = exitAdvice[oomKilled]; t.pod.memoryLimit(t.status.Name) == "" {
			c.Next = "The container has no memory limit of its own. Check the pod's limit and the node's free memory, and give the container a memory request."
		}
	case nodeDown:
		c.Next, c.Command = "Check the pod's node:", describe
	case crashed:
		c.Next, c.Command = "Find out why it exits:", w.logsCommand(t)
		if t.last.ExitCode == sigkill {
			c.Next, c.Command = "That code means SIGKILL. Look for a failed probe, or a lack of memory on the node:", describe
		}
	case probeFailed:
		c.Next, c.Command = "Find out why the probe fails:", describe
		if stoppedAt := w.stoppedBeforeProbe(t); stoppedAt > 0 {
			c.Cause = hung
			c.Why = fmt.Sprintf("The consumer in pod %s stopped committing at %s, before its %s probe failed, so it probably hangs.",
				humanize.Name(t.pod.name()), w.at(stoppedAt), t.detail)
			c.Next, c.Command = w.threadDump(t.pod)
			return c
		}
	case imagePull:
		c.Next, c.Command = "Check that the image exists, and that the pod may pull it:", describe
	case cannotStart:
		c.Next, c.Command = "Fix what the kubelet reports:", describe
	case unschedulable:
		c.Next = "Add capacity, or change what the pod requests."
	}
	if r := w.rolloutBehind(all); r != nil {
		clause += " since " + w.describeRollout(r)
		w.suggestUndo(c, r)
	}
	c.Why = strings.TrimSpace(clause + ". " + details)
	return c
}

// stoppedBeforeProbe returns when a pod that used to consume last committed in a partition, if messages were already waiting there
// when its liveness probe first failed. The probe then only reports the fault.
func (w *Workload) stoppedBeforeProbe(t *trouble) int64 {
	i := slices.IndexFunc(w.events, func(e *event) bool {
		return e.Reason == "Unhealthy" && e.probe() == "liveness" && e.InvolvedObject.UID == t.pod.Metadata.UID && e.last() >= w.Onset
	})
	if i < 0 || w.Group.Lag == nil || t.detail != "liveness" || !w.wasMember(t.pod) {
		return 0
	}
	for _, p := range w.Group.Lag.Partitions {
		if p.CommittedAt != nil && p.AgeMs != nil {
			committedAt, waitingSince := int64(*p.CommittedAt), w.Now-*p.AgeMs
			if committedAt > int64(t.pod.Status.StartTime) && max(committedAt, waitingSince) < w.events[i].first() {
				return committedAt
			}
		}
	}
	return 0
}

// settling is how long a member must have been in a group before the onset to show that its revision used to work.
const settling = 30 * second

// rolloutBehind returns the rollout that troubles began with, or nil. A revision that is merely new is no cause.
func (w *Workload) rolloutBehind(all []*trouble) *revision {
	r := w.rolloutAround(w.Onset)
	if r == nil || r != w.revisions[len(w.revisions)-1] || slices.ContainsFunc(all, func(t *trouble) bool { return w.revisionOf(t.pod) != r }) {
		return nil
	}
	usedToWork := slices.ContainsFunc(w.members, func(m *member) bool {
		p := w.pod(m.pod)
		isOfRevision := p != nil && w.revisionOf(p) == r && m.firstSeen >= int64(p.Metadata.CreationTimestamp) || m.pod == "" && m.sawJoin && m.firstSeen > r.at
		return isOfRevision && m.firstSeen < w.Onset-settling
	})
	if usedToWork {
		return nil
	}
	return &revision{r.object, r.number, r.at, w.lastWorking(r)}
}

// suggestUndo leaves the step as it is if the earlier revision has the same template.
func (w *Workload) suggestUndo(c *Cause, r *revision) {
	if c.Revision = r.number; len(r.changes()) == 0 {
		return
	}
	c.Next = fmt.Sprintf("If revision %d is safe to restore:", r.previous.number)
	if w.top.kind == statefulSet { // its controller waits for the failing pod to become ready
		c.Next = fmt.Sprintf("If revision %d is safe to restore, run this, and then delete the failing pods:", r.previous.number)
	}
	c.Command = w.cluster.kubectl(w.top.Metadata.Namespace, "rollout", "undo", w.top.resource(), fmt.Sprint("--to-revision=", r.previous.number))
}

// causeOfNoJoin explains why running pods are not members.
func (w *Workload) causeOfNoJoin() *Cause {
	var running []*trouble
	for _, p := range w.activePods() {
		if running = append(running, &trouble{pod: p}); p.Status.Phase != "Running" || w.wasMember(p) || !w.isTied(p) {
			return nil
		}
	}
	r := w.rolloutBehind(running)
	if r == nil || w.Now-r.at < 2*longestSession {
		return nil
	}
	c := &Cause{Cause: rolledOut, Why: "The pods are running, but none has joined the group since " + w.describeRollout(r) + "."}
	c.Next = "Check the group ID and the connection settings of the new pods."
	w.suggestUndo(c, r)
	return c
}

func (w *Workload) causeOfNoPods() *Cause {
	top, kubectl := w.top, func(args ...string) string { return w.cluster.kubectl(w.top.Metadata.Namespace, args...) }
	last := w.departed(w.Onset-longestSession, w.Now)
	hasStoppedMember := len(last) > 0 && last[0].exit != nil
	if w.via == byTemplate && !hasStoppedMember { // it may be a copy that is meant to be stopped
		return nil
	}
	switch failure := conditionOf(top.Status.Conditions, "ReplicaFailure"); {
	case top.kind == cronJob && top.Spec.Suspend:
		return &Cause{
			Cause: suspended, Why: "The CronJob is suspended.", Next: "If it should run:",
			Command: kubectl("patch", top.resource(), "-p", `{"spec":{"suspend":false}}`),
		}
	case top.kind == cronJob || top.kind == job || top.kind == podKind:
		return w.causeOfExits(last[:min(len(last), 1)])
	case top.Spec.Replicas != nil && *top.Spec.Replicas == 0:
		return w.causeOfZero()
	case failure.Status == "True":
		return &Cause{Cause: cannotStart, Why: "No pod can be created. Kubernetes reports: " + quoteSentence(failure.Message), Next: "Fix what Kubernetes reports."}
	}
	return nil
}

// eventLifetime is how long the API server keeps events by default, less a margin.
const eventLifetime = 50 * minute

func (w *Workload) causeOfZero() *Cause {
	c := &Cause{Cause: scaledDown, Why: "It is scaled to 0 replicas.", Next: "If it should be running, scale it up."}
	if e := w.lastEvent(func(e *event) bool { s := scalingOf(e); return s.to == 0 && s.from > 0 }); e != nil {
		c.Why, c.Next = "It "+w.describeScaleDown(e.last())+" at "+w.at(e.last())+".", "If it should be running:"
		c.Command = w.cluster.kubectl(w.top.Metadata.Namespace, "scale", w.top.resource(), fmt.Sprint("--replicas=", scalingOf(e).from))
	}
	if w.scaler != nil && w.scaler.Metadata.owner().Kind == "ScaledObject" { // KEDA would scale it down again
		c.Next = "Find out why KEDA does not scale it up:"
		c.Command = w.cluster.kubectl(w.top.Metadata.Namespace, "describe", "scaledobject/"+w.scaler.Metadata.owner().Name)
	}
	return c
}

var exitAdvice = map[string]string{
	oomKilled:   "Raise the memory limit, or find out what uses the memory.",
	probeFailed: "Find out why the probe failed.",
	evicted:     "Fix the reason for the evictions.",
	podDeleted:  "Find out what deletes the pods, such as a node drain or a descheduler.",
	scaledDown:  "If the group needs those members, keep the workload from being scaled down.",
}

func (w *Workload) causeOfExits(members []*member) *Cause {
	// Kubernetes shows why the members left, but not that their departure caused the problem.
	cause, why := w.describeExits(members, "Probably because")
	if cause == "" {
		return nil
	}
	return &Cause{Cause: cause, Why: why, Next: exitAdvice[cause]}
}

func (w *Workload) logsCommand(t *trouble) string {
	args := []string{"logs", t.pod.name(), "-c", t.status.Name}
	if t.status.State.Terminated == nil {
		args = append(args, "--previous")
	}
	return w.cluster.kubectl(w.top.Metadata.Namespace, args...)
}

// threadDump returns the step that takes a thread dump. A Go program prints one on SIGQUIT, but then exits, so it gets no command.
func (w *Workload) threadDump(p *pod) (next, command string) {
	next, consumers := "Take a thread dump of "+humanize.Name(p.name())+", and pass it with --client-log", p.consumers(w.ID)
	libraries := w.Group.ClientLibraries
	uses := func(names ...string) bool {
		return len(libraries) > 0 && !slices.ContainsFunc(libraries, func(l string) bool { return !slices.Contains(names, l) })
	}
	var tool []string
	switch {
	case len(consumers) != 1:
		return next + ".", ""
	case uses("Java"):
		next, tool = next+":", []string{"jcmd", "0", "Thread.print"}
	case uses("kafka-python", "aiokafka", "librdkafka"):
		next, tool = next+". For Python, if the image has py-spy:", []string{"py-spy", "dump", "--pid", "1"}
	default:
		return next + ".", ""
	}
	return next, w.cluster.kubectl(p.Metadata.Namespace, append([]string{"exec", p.name(), "-c", consumers[0], "--"}, tool...)...) + " > dump.txt"
}
