package workload

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// This file words a cause that the rules have found in the pods, with the names, messages and commands that they do not know.

// Cause is why a group's consumers stop, according to Kubernetes. Its wording may change.
type Cause struct {
	// Cause identifies it. docs/root-causes.md lists the values.
	Cause string `json:"cause"`
	// Revision is the number of the revision whose rollout it began with, if any.
	Revision int64  `json:"revision,omitempty"`
	Why      string `json:"why"`
	Next     string `json:"next,omitempty"`
	Command  string `json:"command,omitempty"`

	pod string
}

// Pod returns the failing pod that Why describes, or "" if no pod is failing now.
func (c *Cause) Pod() string { return c.pod }

// isOurs reports whether a reference from an instance is to the workload's facts.
func (w *Workload) isOurs(r *api.PodReference) bool {
	isBadPod := func(number int) bool {
		return number < 1 || number > len(w.pods) || r.Cause != "" && w.facts.Pod(number).Trouble.Cause == ""
	}
	isBadMember := func(number int) bool { return number < 1 || number > len(w.members) }
	hasRollout := r.Revision == 0 || r.Revision == w.facts.Revision && w.latestRollout() != nil
	return hasRollout && !slices.ContainsFunc(r.Pods, isBadPod) && !slices.ContainsFunc(r.Members, isBadMember)
}

// nameCause words the cause that a reference identifies, and its next step. It returns nil if it has no words for that cause.
func (w *Workload) nameCause(r *api.PodReference, next string) *Cause {
	c := &Cause{Cause: r.Cause, Revision: r.Revision, Why: w.describeCause(r)}
	if c.Why == "" {
		return nil
	}
	c.Next, c.Command = w.nameStep(r, next)
	if len(r.Pods) > 0 {
		c.pod = w.pods[r.Pods[0]-1].name()
	}
	return c
}

func (w *Workload) describeCause(r *api.PodReference) string {
	var troubles []*trouble
	for _, number := range r.Pods {
		troubles = append(troubles, w.troubleOf(w.pods[number-1]))
	}
	since := ""
	if r.Revision != 0 {
		since = " since " + w.describeRollout(w.latestRollout())
	}
	switch cause := podfacts.Cause(r.Cause); {
	case len(r.Members) > 0:
		return w.describeExits(r.Members, "Probably because")
	case len(troubles) > 0 && cause == podfacts.Hung:
		return fmt.Sprintf("The consumer in pod %s stopped committing at %s, before its %s probe failed, so it probably hangs.",
			humanize.Name(troubles[0].pod.name()), w.at(int64(r.StoppedAt)), troubles[0].detail)
	case len(troubles) > 0:
		clause, details := w.describeTroubles(troubles)
		return strings.TrimSpace(clause + since + ". " + details)
	case cause == rolledOut:
		return "The pods are running, but none has joined the group" + since + "."
	case cause == podfacts.Suspended:
		return "The CronJob is suspended."
	case cause == cannotStart:
		return "No pod can be created. Kubernetes reports: " + quoteSentence(conditionOf(w.top.Status.Conditions, "ReplicaFailure").Message)
	case cause != scaledDown:
		return ""
	}
	if e := w.lastScaleToZero(); e != nil {
		return shortanswer.Join("It "+w.describeScaleDown(e.last())+" at "+w.at(e.last())+".", w.describePause())
	}
	return shortanswer.Join("It is scaled to 0 replicas.", w.describePause())
}

// nameStep returns the next step that the rules have chosen, and the command that carries it out, if there is one.
func (w *Workload) nameStep(r *api.PodReference, next string) (_, command string) {
	kubectl := func(args ...string) string { return w.cluster.kubectl(w.top.Metadata.Namespace, args...) }
	step := podfacts.Step(r.Step)
	changesWorkload := step == podfacts.RollBack || step == podfacts.ScaleUp || step == podfacts.Resume
	switch operator := w.operator(); {
	case changesWorkload && operator.Kind != "":
		return next + " Make the change in the " + humanize.Name(operator.Kind) + " " + humanize.Name(operator.Name) + ", which manages it.", ""
	case step == podfacts.RollBack && w.facts.RestorableRevision > 0:
		return next, w.rollbackCommand()
	case step == podfacts.ResumeScaler && w.facts.IsPausedByKEDA:
		return next, w.unpauseCommand()
	case step == podfacts.ScaleUp && w.facts.FormerReplicas > 0:
		return next, kubectl("scale", w.top.resource(), fmt.Sprint("--replicas=", w.facts.FormerReplicas))
	case step == podfacts.Resume && w.facts.IsSuspended:
		return next, kubectl("patch", w.top.resource(), "-p", `{"spec":{"suspend":false}}`)
	case step == podfacts.DescribeScaler && w.facts.IsScaledByKEDA:
		return next, kubectl("describe", "scaledobject/"+w.scaledObjectName())
	case len(r.Pods) == 0:
		return next, ""
	}
	p := w.pods[r.Pods[0]-1]
	switch t := w.troubleOf(p); {
	case step == podfacts.DumpThreads:
		return w.threadDump(p)
	case step == podfacts.DescribePod:
		// Two pods with one identity can corrupt their state. The warning is added here so that it does not depend on the instance's release.
		if mayStillRun := t != nil && (t.cause == nodeDown || t.cause == terminating); mayStillRun && w.top.hasStableNames() {
			next += " Force-delete the pod only once you know that the node is off."
		}
		return next, kubectl("describe", "pod", p.name())
	case step == podfacts.ReadLog && t != nil && t.status != nil:
		return next, w.logsCommand(t)
	}
	return next, ""
}

func (w *Workload) rollbackCommand() string {
	m, to := &w.top.Metadata, fmt.Sprint("--to-revision=", w.facts.RestorableRevision)
	if w.top.kind == argoRollout { // kubectl rollout knows only the built-in kinds
		return w.cluster.commandLine([]string{"kubectl", "argo", "rollouts"}, m.Namespace, "undo", m.Name, to)
	}
	return w.cluster.kubectl(m.Namespace, "rollout", "undo", w.top.resource(), to)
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
