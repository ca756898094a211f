package workload

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file determines why members have left.

// exit is the end of a container's run, or of a pod.
type exit struct {
	pod, container string
	cause          podfacts.Cause
	// startedAt is 0 if it is not known. at is when the process ended or was signaled, and latest when it had certainly ended.
	startedAt, at, latest int64
	// lead is how long before at the process may have ended.
	lead int64
	// predicate says what happened to the pod, in the past tense. For a scale-down, whole says it of the workload, as a clause.
	predicate, whole string
	rollout          *revision
	// isGone is set if the pod no longer has an address.
	isGone bool
}

// cleanStop is how long a consumer that closes may take to leave its group, including a classic group's rebalance.
const cleanStop = 15 * second

// exits returns all that Kubernetes still knows, oldest first.
func (w *Workload) exits() (all []*exit) {
	grace := w.top.template().Spec.grace()
	for _, p := range w.pods {
		if p.Status.Reason == "Evicted" {
			continue // its containers' status is a placeholder
		}
		for _, s := range p.statuses() {
			if slices.Contains(p.consumers(w.ID), s.Name) {
				all = append(all, w.containerExits(p, s, grace)...)
			}
		}
	}
	seen := make(map[string]bool)
	for _, e := range w.events {
		if uid := e.InvolvedObject.UID; w.stopsPod(e) && !seen[uid] {
			seen[uid], all = true, append(all, w.podExit(e, grace))
		}
	}
	for _, p := range w.pods {
		if at := int64(conditionOf(p.Status.Conditions, "Ready").LastTransitionTime); p.Status.Reason == "Evicted" && !seen[p.Metadata.UID] {
			all = append(all, &exit{pod: p.name(), cause: evicted, at: at, latest: at, predicate: describeEviction(p.Status.Message)})
		}
	}
	all = append(all, w.nodeExits()...)
	slices.SortStableFunc(all, func(a, b *exit) int { return cmp.Compare(a.at, b.at) })
	return all
}

// stopsPod reports whether the kubelet has killed a container because its pod ends. A pod that is still live only got a new sandbox.
func (w *Workload) stopsPod(e *event) bool {
	p := w.pod(e.InvolvedObject.Name)
	return e.stopsMainContainer() && (p == nil || !e.isOf(p) || !p.isLive())
}

// wasStopped reports whether a pod is being deleted or was evicted. An evicted pod whose process exits cleanly looks as if it had
// completed.
func (w *Workload) wasStopped(p *pod) bool {
	return p.Metadata.DeletionTimestamp != 0 || p.hasEnded() && w.lastEvent(func(e *event) bool { return e.stopsMainContainer() && e.isOf(p) }) != nil
}

func (w *Workload) containerExits(p *pod, s *containerStatus, grace int64) (all []*exit) {
	wasStopped := w.wasStopped(p)
	for _, t := range s.terminations() {
		if wasStopped && t == s.State.Terminated {
			continue
		}
		cause, probe := w.classify(p, s.Name, t)
		e := &exit{pod: p.name(), container: s.Name, cause: cause, startedAt: int64(t.StartedAt), at: int64(t.FinishedAt), latest: int64(t.FinishedAt)}
		e.predicate = describeEnd(p, s.Name, cause, probe, t)
		if cause == crashed && p.isCompletion(t) {
			e.cause, e.predicate = "", "completed"
		}
		all = append(all, e)
	}
	// The kubelet sometimes loses the last state.
	kill := w.lastEvent(func(e *event) bool { return e.isProbeKill(p, s.Name) })
	if kill != nil && len(all) == 0 && s.RestartCount > 0 {
		all = append(all, &exit{
			pod: p.name(), container: s.Name, cause: probeFailed, at: kill.last(), latest: kill.last() + grace,
			predicate: describeEnd(p, s.Name, probeFailed, kill.probe(), nil),
		})
	}
	restart := w.lastEvent(func(e *event) bool { return e.restartReason() != "" && e.isOf(p) && e.container() == s.Name })
	if restart != nil && len(all) == 0 && s.RestartCount > 0 {
		all = append(all, &exit{
			pod: p.name(), container: s.Name, cause: restarted, at: restart.last(), latest: restart.last() + grace,
			predicate: describeEnd(p, s.Name, restarted, restart.restartReason(), nil),
		})
	}
	return all
}

func describeEviction(message string) string {
	reason, _, _ := strings.Cut(strings.TrimSpace(message), ". ")
	return "was evicted (" + strings.TrimSuffix(applog.Quoted(reason), ".") + ")"
}

// podExit determines who has stopped a pod. The eviction API and a deletion leave the same events.
func (w *Workload) podExit(kill *event, grace int64) *exit {
	name, at := kill.InvolvedObject.Name, kill.first()
	e := &exit{pod: name, cause: podDeleted, at: at, latest: at + grace, predicate: "was deleted or evicted"}
	p := w.pod(name)
	e.isGone = p == nil || p.Metadata.UID != kill.InvolvedObject.UID || p.Status.PodIP == ""
	disruption := w.lastEvent(func(e *event) bool {
		return e.InvolvedObject.UID == kill.InvolvedObject.UID && (e.Reason == "Evicted" || e.Reason == "Preempted")
	})
	// The taint eviction controller names the pod without its UID, and gives the same reason when it cancels a deletion.
	byTaint := w.lastEvent(func(e *event) bool {
		isDeletion := e.Reason == "TaintManagerEviction" && strings.HasPrefix(e.Message, "Marking for deletion")
		return isDeletion && e.InvolvedObject.Name == name && isNearKill(e, at)
	}) != nil
	byController := w.lastEvent(func(e *event) bool {
		return e.Reason == "SuccessfulDelete" && slices.Contains(strings.Fields(e.Message), name) && isNearKill(e, at)
	}) != nil
	rollout := w.rolloutReplacing(name, at)
	mayShrink := w.top.children() == replicaSet || w.top.kind == replicaSet || p == nil && w.top.kind == statefulSet
	switch {
	case disruption != nil && disruption.Reason == "Preempted":
		e.cause, e.predicate = evicted, "was preempted by a pod with a higher priority"
	case disruption != nil:
		e.cause, e.predicate = evicted, describeEviction(disruption.Message)
	case byTaint:
		e.cause, e.predicate = evicted, "was evicted because its node has a NoExecute taint"
	case byController && rollout != nil:
		e.cause, e.rollout, e.predicate = rolledOut, rollout, fmt.Sprint("was replaced in the rollout of revision ", rollout.number)
	case byController && mayShrink:
		e.cause, e.whole = scaledDown, w.top.String()+" "+w.describeScaleDown(at)
		e.predicate = "was stopped when " + e.whole
	}
	return e
}

// isNearKill reports whether a controller's event can have led to a kill at some time.
func isNearKill(e *event, at int64) bool { return at-cleanStop <= e.last() && e.first() <= at+skew }

// explains reports whether an exit can have ended a member. A consumer that closes leaves just before its process ends. One that dies
// is removed a session timeout later, so the closest exit is often not the right one.
func (e *exit) explains(m *member) bool {
	hostedIt := e.startedAt <= m.firstSeen+skew && m.firstSeen <= e.latest+cleanStop
	patience := int64(longestSession)
	if m.pod != "" && e.startedAt > 0 && m.sawJoin { // that run is certain, whatever the session timeout
		patience = stableRun
	}
	return hostedIt && e.at-e.lead-cleanStop <= m.leftAt && m.leftAt <= e.latest+patience
}

// findExits gives each former member its exit. A member whose pod is not known gets one only if all that fit say the same, and the
// pod's name only if just one fits.
func (w *Workload) findExits() {
	all, known := w.exits(), make(map[string]bool)
	for _, m := range w.members {
		if m.pod != "" {
			known[m.pod] = true
		}
	}
	w.memberPods = maps.Clone(known)
	for _, m := range w.departed(0, w.Now) {
		fitting := slices.DeleteFunc(slices.Clone(all), func(e *exit) bool {
			// A pod that still has its address would have been found by it, unless the members' addresses are translated.
			mayBeItsPod := e.pod == m.pod || m.pod == "" && (e.isGone || !known[e.pod] && !w.knowsAddresses)
			return !mayBeItsPod || !e.explains(m) || e.container == "" && m.leftAt < e.at-e.lead-skew
		})
		if len(fitting) == 0 || m.pod == "" && slices.ContainsFunc(fitting, func(e *exit) bool { return e.predicate != fitting[0].predicate }) {
			continue
		}
		m.exit = fitting[0]
		if m.pod == "" && slices.ContainsFunc(fitting, func(e *exit) bool { return e.pod != m.exit.pod }) {
			m.exit = new(*m.exit)
			m.exit.pod = ""
		}
		w.memberPods[m.exit.pod] = true
	}
}

// departed returns the members that left in a period, newest first.
func (w *Workload) departed(from, until int64) []*member {
	all := slices.DeleteFunc(slices.Clone(w.members), func(m *member) bool { return m.leftAt == 0 || m.leftAt < from || m.leftAt > until })
	slices.SortStableFunc(all, func(a, b *member) int { return cmp.Compare(b.leftAt, a.leftAt) })
	return all
}

// describeExits returns sentences for why some members, newest first, have left. It returns "" unless they share a cause. because
// introduces a rollout or a scale-down.
func (w *Workload) describeExits(members []int, because string) (why string) {
	if w.facts.SharedExit(members) == "" {
		return ""
	}
	m, pods := w.members[members[0]-1], make(map[string]bool)
	e := m.exit
	for _, number := range members {
		if other := w.members[number-1]; other.exit != nil {
			pods[cmp.Or(other.exit.pod, other.ID)] = true
		}
	}
	switch {
	case e.cause == rolledOut:
		why = because + " of " + w.describeRollout(e.rollout) + "."
	case e.cause == scaledDown:
		why = because + " " + e.whole + " at " + w.at(e.at) + "."
	case len(pods) > 1:
		why = w.describeExit(e) + " The same happened to " + humanize.Count(len(pods)-1, "other pod") + "."
	default:
		why = w.describeExit(e)
	}
	return why + w.describeDelay(m)
}

func (w *Workload) describeExit(e *exit) string {
	subject := "A pod"
	if e.pod != "" {
		subject = "Pod " + humanize.Name(e.pod)
	}
	return subject + " " + e.predicate + " at " + w.at(e.at) + "."
}

// describeDelay says if a pod that was stopped did not leave the group. A static member never does.
func (w *Workload) describeDelay(m *member) string {
	const shortestExpiry = 39 * second // of the default session timeout, because the last heartbeat precedes the end
	e, delay := m.exit, m.leftAt-m.exit.at
	wasStopped := e.container == "" && e.cause != nodeDown
	if !wasStopped || e.pod == "" || m.InstanceID != "" || delay < shortestExpiry {
		return ""
	}
	text := " Kafka removed its member only " + humanize.Seconds(delay) + " later"
	if grace := e.latest - e.at; delay >= grace+shortestExpiry {
		return text + ", so it may have been killed after its grace period of " + humanize.Seconds(grace) + "."
	}
	return text + ", so it may not have closed its consumer."
}
