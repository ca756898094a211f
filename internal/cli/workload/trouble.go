package workload

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file determines why a pod's consumer is not running now.

// These are the causes that the pods' status and events show.
const (
	oomKilled, crashed, probeFailed       = podfacts.OOMKilled, podfacts.Crashed, podfacts.ProbeFailed
	imagePull, cannotStart, unschedulable = podfacts.ImagePull, podfacts.CannotStart, podfacts.Unschedulable
	nodeDown, scaledDown, evicted         = podfacts.NodeDown, podfacts.ScaledDown, podfacts.Evicted
	podDeleted, rolledOut                 = podfacts.PodDeleted, podfacts.RolledOut
	terminating, restarted                = podfacts.Terminating, podfacts.Restarted
)

// trouble is what keeps one pod from consuming.
type trouble struct {
	pod   *pod
	cause podfacts.Cause
	// status is nil if the trouble precedes the containers. last is the container's latest end, or nil.
	status *containerStatus
	last   *termination
	// detail is the reason that Kubernetes gives, the image, the kind of probe, or when the node was lost or the pod was due to be gone.
	detail string
	// isOfProxy is set if the container is a service mesh's proxy.
	isLoop, isInit, isOfProxy bool
}

// These are the exit codes after a signal.
const sigkill, sigterm = 128 + 9, 128 + 15

// stableRun is how long a container must run for the kubelet to reset its back-off.
const stableRun = 10 * minute

// troubleOf returns nil if the consumer may be running normally.
func (w *Workload) troubleOf(p *pod) *trouble {
	if c := conditionOf(p.Status.Conditions, "PodScheduled"); c.Status == "False" {
		reason, _, _ := strings.Cut(c.Message, ". ") // the rest is about preemption
		return &trouble{pod: p, cause: unschedulable, detail: cmp.Or(reason, c.Reason)}
	}
	if at := w.nodeLostAt(p); at != 0 {
		return &trouble{pod: p, cause: nodeDown, detail: w.at(at)}
	}
	if w.isOverdue(p) {
		return &trouble{pod: p, cause: terminating, detail: w.at(int64(p.Metadata.DeletionTimestamp))}
	}
	for i := 0; p.Status.Phase == "Pending" && i < len(p.Status.InitContainerStatuses); i++ {
		if s := &p.Status.InitContainerStatuses[i]; s.State.Terminated == nil || s.State.Terminated.ExitCode != 0 {
			if t := w.containerTrouble(p, s); t != nil {
				t.isInit = true
				return t
			}
		}
	}
	own, proxy := w.consumerTrouble(p), w.proxyTrouble(p)
	// An application that cannot reach anything crashes, or fails its probes.
	mayFollow := own != nil && (own.cause == crashed || own.cause == probeFailed)
	if proxy != nil && (own == nil || mayFollow && proxy.status.Name != plainEnvoy) {
		return proxy
	}
	return own
}

// proxyTrouble returns the trouble of a mesh proxy that is down or keeps failing. All of the pod's connections pass through it.
func (w *Workload) proxyTrouble(p *pod) *trouble {
	for _, s := range p.statuses() {
		if !slices.Contains(meshProxies, s.Name) || !p.isLive() {
			continue
		}
		if t := w.containerTrouble(p, s); t != nil && (t.isLoop || s.State.Running == nil) {
			t.isOfProxy = true
			return t
		}
	}
	return nil
}

func (w *Workload) consumerTrouble(p *pod) *trouble {
	var found []*trouble
	consumers := p.consumers(w.ID)
	for _, s := range p.statuses() {
		if !slices.Contains(consumers, s.Name) {
			continue
		}
		if t := w.containerTrouble(p, s); t != nil {
			found = append(found, t)
		}
	}
	// Of several containers, one that fails is the consumer's only if a member ended with it, or if no container has joined.
	isEmpty := w.Group != nil && len(w.Group.Members) == 0
	for _, t := range found {
		endedMember := func(m *member) bool {
			return m.exit != nil && m.exit.pod == p.name() && m.exit.container == t.status.Name
		}
		if len(found) == len(consumers) || isEmpty || slices.ContainsFunc(w.members, endedMember) {
			return t
		}
	}
	return nil
}

func (w *Workload) containerTrouble(p *pod, s *containerStatus) *trouble {
	t, reason := &trouble{pod: p, status: s}, ""
	if s.State.Waiting != nil {
		reason = s.State.Waiting.Reason
	}
	switch reason {
	case "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull":
		t.cause, t.detail = imagePull, s.Image
		return t
	case "CreateContainerConfigError", "CreateContainerError":
		t.cause, t.detail = cannotStart, cmp.Or(s.State.Waiting.Message, reason)
		return t
	case "RunContainerError":
		t.cause, t.detail = cannotStart, withoutCommand(cmp.Or(s.State.Waiting.Message, reason))
		return t
	case "ContainerCreating":
		if e := w.lastEvent(func(e *event) bool {
			return e.InvolvedObject.UID == p.Metadata.UID && strings.HasPrefix(e.Reason, "Failed")
		}); e != nil {
			t.cause, t.detail = cannotStart, withoutCommand(e.Message)
			if strings.HasSuffix(e.Reason, "Hook") { // the message has the hook's command and its output
				t.detail = e.Reason
			}
			return t
		}
	}
	ends := s.terminations()
	if len(ends) == 0 || s.State.Running != nil && w.Now-int64(ends[0].FinishedAt) > stableRun {
		return nil
	}
	t.last = ends[0]
	wasShort := t.last.FinishedAt-t.last.StartedAt < stableRun
	t.isLoop = wasShort && (s.RestartCount > 1 || len(ends) > 1 || reason == "CrashLoopBackOff" && s.RestartCount > 0)
	recoveredAfter := int64(2 * longestSession)
	if t.isLoop {
		recoveredAfter += int64(t.last.FinishedAt - t.last.StartedAt)
	}
	if s.State.Running != nil && w.Now-int64(s.State.Running.StartedAt) > recoveredAfter {
		return nil
	}
	if t.cause, t.detail = w.classify(p, s.Name, t.last); t.cause == restarted || t.cause == crashed && p.isCompletion(t.last) {
		return nil
	}
	return t
}

// classify returns why a container's run ended, with the kind of probe or the reason for a restart. Only events name those, and the
// kubelet throttles them, so an earlier event also counts if a signal ended the run.
func (w *Workload) classify(p *pod, container string, t *termination) (cause podfacts.Cause, detail string) {
	if t.Reason == "OOMKilled" {
		return oomKilled, ""
	}
	restart := w.lastEvent(func(e *event) bool {
		endedRun := max(int64(t.StartedAt), int64(t.FinishedAt)-p.Spec.grace()-skew) <= e.last() && e.last() <= int64(t.FinishedAt)+skew
		isInPlace := e.restartReason() != "" || e.stopsContainer() && p.isLive()
		return endedRun && isInPlace && e.isOf(p) && e.container() == container
	})
	if restart != nil {
		return restarted, cmp.Or(restart.restartReason(), "with a new sandbox")
	}
	kill := w.lastEvent(func(e *event) bool { return e.isProbeKill(p, container) && e.first() <= int64(t.FinishedAt)+skew })
	if kill == nil {
		return crashed, ""
	}
	bySignal := t.ExitCode == 0 || t.ExitCode == sigkill || t.ExitCode == sigterm
	if kill.last() >= int64(t.StartedAt) || bySignal && kill.last() >= int64(t.StartedAt)-stableRun {
		return probeFailed, kill.probe()
	}
	return crashed, ""
}

// memoryLimit returns a phrase for the limit that applies to a container, or "".
func (p *pod) memoryLimit(name string) string {
	var limits []string
	for _, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
		if own := c.Resources.Limits["memory"]; c.Name == name && own != "" {
			limits = append(limits, "a memory limit of "+humanize.Name(own))
		}
	}
	if shared := p.Spec.Resources.Limits["memory"]; shared != "" {
		limits = append(limits, "a pod-level memory limit of "+humanize.Name(shared))
	}
	return strings.Join(limits, " and ")
}

// describeEnd returns a predicate in the past tense for the end of a run. cause and detail are the results of classify.
func describeEnd(p *pod, container string, cause podfacts.Cause, detail string, t *termination) string {
	switch limit := p.memoryLimit(container); {
	case cause == oomKilled && limit != "":
		return "was OOM-killed with " + limit
	case cause == oomKilled:
		return "was OOM-killed without a memory limit"
	case cause == probeFailed:
		return "was restarted after failing its " + detail + " probe"
	case cause == restarted:
		return "was restarted " + detail
	case t.Reason == "StartError":
		return "could not run its command"
	}
	return fmt.Sprintf("ended with exit code %d", t.ExitCode)
}

// alike returns the largest group of troubles with one cause.
func alike(all []*trouble) (most []*trouble) {
	byCause := make(map[podfacts.Cause][]*trouble)
	for _, t := range all {
		if byCause[t.cause] = append(byCause[t.cause], t); len(byCause[t.cause]) > len(most) {
			most = byCause[t.cause]
		}
	}
	return most
}

// describeSome returns the subject of a sentence about some of the active pods, of which first is one.
func (w *Workload) describeSome(count int, first *pod) string {
	switch total := len(w.activePods()); {
	case count == 1:
		return "Pod " + humanize.Name(first.name())
	case count == total && total == 2:
		return "Both pods"
	case count == total:
		return fmt.Sprintf("All %d pods", total)
	default:
		return fmt.Sprintf("%d of %d pods", count, total)
	}
}

// describeTroubles returns a clause for troubles with one cause, and a sentence with its details.
func (w *Workload) describeTroubles(all []*trouble) (clause, details string) {
	t := all[0]
	subject, is, keeps, have := w.describeSome(len(all), t.pod), "are", "keep", "have"
	if len(all) == 1 {
		is, keeps, have = "is", "keeps", "has"
	}
	switch t.cause {
	case unschedulable:
		return subject + " cannot be scheduled", "The scheduler reports: " + quoteSentence(t.detail)
	case nodeDown:
		if t.pod.Metadata.DeletionTimestamp != 0 && w.top.hasStableNames() {
			details = "A " + w.top.kind + " does not replace a pod that is stuck in Terminating."
		}
		return subject + " " + is + " on a node that has not been ready since " + t.detail, details
	case terminating:
		if finalizers := t.pod.Metadata.Finalizers; len(finalizers) > 0 {
			details = "The deletion waits for the finalizer " + humanize.Name(finalizers[0]) + "."
		}
		return subject + " " + have + " been stuck in Terminating since " + t.detail, details
	case imagePull:
		return subject + " cannot pull the image " + shortImage(t.detail), ""
	case cannotStart:
		return subject + " cannot start", "The kubelet reports: " + quoteSentence(t.detail)
	}
	end, at := describeEnd(t.pod, t.status.Name, t.cause, t.detail, t.last), w.at(int64(t.last.FinishedAt))
	actor, isAlone := "Its last run", len(t.pod.Spec.lasting()) == 1 && !t.isInit
	switch {
	case t.isOfProxy:
		actor = "The mesh proxy " + humanize.Name(t.status.Name)
	case t.isInit:
		actor = "The init container " + humanize.Name(t.status.Name)
	case !isAlone:
		actor = "The container " + humanize.Name(t.status.Name)
	case len(all) != 1:
		actor = "The last run of " + humanize.Name(t.pod.name())
	}
	switch {
	case !t.isLoop && len(all) == 1 && isAlone:
		return subject + " " + end + " at " + at, ""
	case !t.isLoop:
		return subject + " " + have + " failed", actor + " " + end + " at " + at + "."
	case t.cause == probeFailed && !t.isOfProxy:
		return subject + " " + keeps + " being restarted by a failing " + t.detail + " probe", ""
	}
	return subject + " " + is + " in a crash loop", actor + " " + end + "."
}

// quoteSentence returns a message from Kubernetes as the end of a sentence.
func quoteSentence(message string) string {
	return strings.TrimSuffix(applog.Quoted(message), ".") + "."
}

// failedCommand matches the command in a container runtime's error. A whole command line, with its credentials, ends up there if the
// pod specifies it as one word.
var failedCommand = regexp.MustCompile(`(?s)exec: \\*".*"(: stat .*)?: `)

// withoutCommand removes the application's command from the reason why a container did not start.
func withoutCommand(message string) string { return failedCommand.ReplaceAllString(message, "exec: ") }
