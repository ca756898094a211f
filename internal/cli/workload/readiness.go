package workload

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file describes pods that are not Ready although their consumer runs. That is never a cause, because readiness only affects
// Services and rollouts, but it is often the best clue.

// settlingPod is how long a new pod may take to become Ready before that is worth a sentence.
const settlingPod = minute

// describeUnready returns sentences about the running pods that have no trouble but are not Ready, or "".
func (w *Workload) describeUnready() string {
	pods := slices.DeleteFunc(w.activePods(), func(p *pod) bool {
		isRunning := p.Status.Phase == "Running" && w.troubleOf(p) == nil
		isUnready := conditionOf(p.Status.Conditions, "Ready").Status == "False" && w.Now-int64(p.Status.StartTime) > settlingPod
		isExcused := slices.ContainsFunc(p.statuses(), func(s *containerStatus) bool { return !s.Ready && w.servesOtherGroup(p, s.Name) })
		isUnready = isUnready && !isExcused
		return !isRunning || !isUnready && w.sidecarLoop(p) == nil
	})
	if len(pods) == 0 {
		return ""
	}
	p, have := pods[0], " have"
	if len(pods) == 1 {
		have = " has"
	}
	subject := w.describeSome(len(pods), p)
	// Such a pod is Ready for a moment after each restart.
	if t := w.sidecarLoop(p); t != nil {
		return subject + have + " a container in a crash loop: " + humanize.Name(t.status.Name) + " " +
			describeEnd(p, t.status.Name, t.cause, t.detail, t.last) + "."
	}
	ready := conditionOf(p.Status.Conditions, "Ready")
	return strings.TrimSpace(subject + have + " not been Ready since " + w.at(int64(ready.LastTransitionTime)) + ". " + w.whyUnready(p))
}

// sidecarLoop returns the crash loop of any container in a pod whose consumer has no trouble, or nil.
func (w *Workload) sidecarLoop(p *pod) *trouble {
	for _, s := range p.statuses() {
		if t := w.containerTrouble(p, s); t != nil && t.isLoop && !w.servesOtherGroup(p, s.Name) {
			return t
		}
	}
	return nil
}

// servesOtherGroup reports whether a container runs another group's consumer, whose failures would only mislead.
func (w *Workload) servesOtherGroup(p *pod, name string) bool {
	return slices.ContainsFunc(p.Spec.lasting(), func(c container) bool {
		groups := c.groups()
		return c.Name == name && len(groups) > 0 && !slices.Contains(groups, w.ID)
	})
}

// whyUnready returns a sentence, or "". It quotes no probe's message, which has the application's output.
func (w *Workload) whyUnready(p *pod) string {
	for _, s := range p.statuses() {
		if s.Ready {
			continue
		}
		name := humanize.Name(s.Name)
		failure := w.lastEvent(func(e *event) bool { return e.Reason == "Unhealthy" && e.isOf(p) && e.container() == s.Name })
		switch {
		case s.State.Waiting != nil:
			return "The container " + name + " is in the state " + humanize.Name(s.State.Waiting.Reason) + "."
		case s.State.Running == nil:
			return "The container " + name + " is not running."
		case failure != nil && failure.probe() == "startup":
			return "The container " + name + " fails its startup probe."
		case failure != nil && strings.HasPrefix(failure.Message, "Readiness probe"):
			return "The container " + name + " fails its readiness probe."
		}
		return "The container " + name + " is not ready."
	}
	if conditionOf(p.Status.Conditions, "Ready").Reason == "ReadinessGatesNotReady" {
		return "A readiness gate is not met."
	}
	return ""
}
