package workload

import (
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file recognizes pods whose status is out of date or that do not go away. The view role cannot read nodes.

// nodeLostAt returns when a pod's node was found not to be ready, or 0 if nothing shows that it is still lost.
//
// The node lifecycle controller then sets only the condition Ready to False, and records an event (MarkPodsNotReady). The rest of the
// status stays as the kubelet has last reported it. The event expires after an hour, but a StatefulSet's pod stays until someone acts.
func (w *Workload) nodeLostAt(p *pod) int64 {
	ready := conditionOf(p.Status.Conditions, "Ready")
	since := int64(ready.LastTransitionTime)
	if ready.Status != "False" || p.hasEnded() {
		return 0
	}
	if e := w.lastEvent(func(e *event) bool { return e.Reason == "NodeNotReady" && e.isOf(p) && e.last() >= since-skew }); e != nil {
		// A pod that was Ready until the event had no reason, and only a kubelet adds one.
		wasReady := since >= e.last()-skew
		if hasReturned := ready.Reason != "" && (wasReady || p.lastReport() > e.last()+skew); hasReturned {
			return 0
		}
		return since
	}
	// A kubelet gives a reason, and does not call a pod unready whose containers are all ready.
	hasUnready := slices.ContainsFunc(p.statuses(), func(s *containerStatus) bool { return !s.Ready })
	isOverruled := ready.Reason == "" && conditionOf(p.Status.Conditions, "ContainersReady").Status == "True" && !hasUnready
	mayLackEvent := !w.hasEvents || w.Now-since > eventLifetime || p.Metadata.DeletionTimestamp != 0
	if isOverruled && mayLackEvent {
		return since
	}
	return 0
}

// describeStranded returns a sentence about a pod that remains on a lost node although it no longer counts, or "".
func (w *Workload) describeStranded() string {
	for _, p := range w.pods {
		if at := w.nodeLostAt(p); at != 0 && !w.isActive(p) {
			return "The former pod " + humanize.Name(p.name()) + " lost its node at " + w.at(at) + "."
		}
	}
	return ""
}

// lastReport returns the latest start or end of a container, which only a working kubelet reports.
func (p *pod) lastReport() (at int64) {
	for _, s := range p.statuses() {
		if s.State.Running != nil {
			at = max(at, int64(s.State.Running.StartedAt))
		}
		for _, t := range s.terminations() {
			at = max(at, int64(t.FinishedAt))
		}
	}
	return at
}

// isOverdue reports whether a deleted pod should be gone. Its deletion timestamp is the end of its grace period.
func (w *Workload) isOverdue(p *pod) bool {
	deadline := int64(p.Metadata.DeletionTimestamp)
	return deadline != 0 && w.Now > deadline+minute
}

// nodeGrace is how long a node may have been lost before Kubernetes notices: the default of --node-monitor-grace-period since
// Kubernetes 1.32, and one check of the controller.
const nodeGrace = 55 * second

// nodeExits returns an exit for each pod whose node was lost. No kubelet records a Killing event for those.
func (w *Workload) nodeExits() (all []*exit) {
	add := func(name string, at int64, isGone bool) {
		all = append(all, &exit{pod: name, cause: nodeDown, at: at, latest: at, lead: nodeGrace, predicate: "lost its node", isGone: isGone})
	}
	for _, p := range w.pods {
		if at := w.nodeLostAt(p); at != 0 {
			add(p.name(), at, false)
		}
	}
	for _, e := range w.events {
		// A pod that has outlived the event may never have stopped.
		if p := w.pod(e.InvolvedObject.Name); e.Reason == "NodeNotReady" && (p == nil || !e.isOf(p)) {
			add(e.InvolvedObject.Name, e.last(), true)
		}
	}
	return all
}
