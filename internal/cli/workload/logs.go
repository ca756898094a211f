package workload

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// These bound the logs that are read.
const (
	maxLogPods, maxLogContainers = 3, 2
	logLead                      = 3 * minute
	// recentLogs is the period that is read if the group has no problem.
	recentLogs = 15 * minute
)

// Log is a part of the log of one run of a container, with the kubelet's timestamps.
type Log struct {
	Name string
	Text []byte
	// IsConsumer is set if the container is the only one in its pod that can run the consumer.
	IsConsumer bool
	// Members holds the IDs of the current members in the pod.
	Members []string
}

// affectedPods returns the pods whose logs may show the problem. It omits a failing pod that is not its cause, because that pod's
// errors would be taken for the group's.
func (w *Workload) affectedPods() (pods []*pod, areFailing bool) {
	if f := w.problem(); f != nil {
		for _, number := range group.FailingPods(w.problemOf(w.Group, f), w.facts) {
			pods = append(pods, w.pods[number-1])
		}
	}
	if len(pods) > 0 {
		return pods, true
	}
	hasOwners := slices.ContainsFunc(w.members, func(m *member) bool { return m.isAffected })
	for _, m := range w.members {
		wasThere := m.firstSeen <= cmp.Or(w.Until, w.Now) && (m.isCurrent || m.leftAt >= w.Onset-longestSession)
		if p := w.pod(m.pod); p != nil && (m.isAffected || !hasOwners && wasThere) && !slices.Contains(pods, p) {
			pods = append(pods, p)
		}
	}
	if len(pods) == 0 && (!hasOwners || !w.knowsAddresses) {
		for i := range w.facts.Pods {
			if p := &w.facts.Pods[i]; p.IsActive && p.Trouble.Cause == "" && w.facts.IsTied(p, w.Now) {
				pods = append(pods, w.pods[i])
			}
		}
	}
	return pods, false
}

// logsFrom returns the time from which the logs are read.
func (w *Workload) logsFrom() int64 {
	if w.Onset == 0 {
		return cmp.Or(w.Until, w.Now) - recentLogs
	}
	return w.Onset - logLead
}

// Logs returns the current and previous logs of the affected pods, or of the members' pods if the group has no problem.
func (w *Workload) Logs(ctx context.Context) []Log {
	pods, areFailing := w.affectedPods()
	return w.logsOf(ctx, pods, areFailing)
}

func (w *Workload) logsOf(ctx context.Context, pods []*pod, areFailing bool) []Log {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	if len(pods) > maxLogPods && !areFailing { // pods that fail alike log alike
		w.note(fmt.Sprintf("The logs of only %d of %d pods were read.", maxLogPods, len(pods)))
	}
	var reads []*logRead
	var tasks []func() error
	for _, p := range pods[:min(len(pods), maxLogPods)] {
		// The answer already says why these have no logs. A request to a lost node would also hang.
		isTornDown := p.Status.Reason == "Evicted" || p.hasEnded() && w.wasStopped(p)
		if isTornDown || w.nodeLostAt(p) != 0 {
			continue
		}
		for _, r := range w.runsOf(p) {
			read := &logRead{Workload: w, pod: p, run: r}
			reads = append(reads, read)
			tasks = append(tasks, func() error { return read.read(ctx) })
		}
	}
	_ = concurrently(tasks...) // each read keeps its error
	var logs []Log
	var gaps []string
	for _, read := range reads {
		if gap := read.describeGap(); gap != "" && !slices.Contains(gaps, gap) {
			gaps = append(gaps, gap)
		}
		if read.err != nil {
			w.UnreadLogs = append(w.UnreadLogs, "the log of pod "+humanize.Name(read.name)+" could not be read")
		}
		if len(read.text) > 0 {
			logs = append(logs, w.logOf(read))
		}
	}
	if len(gaps) > 0 {
		w.note(gaps[0])
	}
	if len(gaps) > 1 {
		w.note(humanize.Count(len(gaps)-1, "other log") + " could not be read in full either.")
	}
	return logs
}

func (w *Workload) logOf(read *logRead) Log {
	log := Log{Name: read.name, Text: read.text, IsConsumer: len(read.pod.consumers(w.ID)) == 1 && !read.isOfProxy}
	for _, m := range w.members {
		if m.isCurrent && m.pod == read.pod.name() {
			log.Members = append(log.Members, m.ID)
		}
	}
	return log
}

// run is one run of a container.
type run struct {
	name, container       string
	isPrevious, isOfProxy bool
	// startedAt is 0 if it is not known.
	startedAt int64
}

// runsOf returns the runs that have a log, oldest first. During a back-off, the current and the previous log are the same.
func (w *Workload) runsOf(p *pod) (all []run) {
	statuses := slices.DeleteFunc(p.statuses(), func(s *containerStatus) bool { return !slices.Contains(p.consumers(w.ID), s.Name) })
	t := w.troubleOf(p)
	if t != nil && t.status != nil {
		statuses = []*containerStatus{t.status}
	} else if len(statuses) > 1 { // a container that fails by itself is not the consumer's
		statuses = slices.DeleteFunc(statuses, func(s *containerStatus) bool { return w.containerTrouble(p, s) != nil })
	}
	for _, s := range statuses[:min(len(statuses), maxLogContainers)] {
		current := run{name: p.name(), container: s.Name, isOfProxy: t != nil && t.isOfProxy}
		if len(p.Spec.Containers)+len(p.Spec.InitContainers) > 1 {
			current.name += "/" + s.Name
		}
		if last := s.LastState.Terminated; last != nil && s.State.Terminated == nil && int64(last.FinishedAt) >= w.logsFrom() {
			previous := current
			previous.isPrevious, previous.startedAt = true, int64(last.StartedAt)
			all = append(all, previous)
		}
		switch {
		case s.State.Waiting != nil:
			continue
		case s.State.Running != nil:
			current.startedAt = int64(s.State.Running.StartedAt)
		case s.State.Terminated != nil:
			current.startedAt = int64(s.State.Terminated.StartedAt)
		}
		all = append(all, current)
	}
	return all
}
