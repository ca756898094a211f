package workload

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/rules"
)

// These bound the logs that are read. A log that exceeds maxLogBytes is read at the onset and at its end.
const (
	maxLogPods, maxLogContainers = 3, 2
	maxLogBytes                  = 2 << 20
	tailLines                    = 2000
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
func (w *Workload) affectedPods() (pods []*pod) {
	if f := w.problem(); f != nil {
		for _, number := range rules.FailingPods(w.problemOf(w.Group, f), w.facts) {
			pods = append(pods, w.pods[number-1])
		}
	}
	if len(pods) > 0 {
		return pods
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
	return pods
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
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var logs []*Log
	var tasks []func() error
	pods := w.affectedPods()
	if w.Onset == 0 && len(pods) > maxLogPods {
		w.gaps = append(w.gaps, fmt.Sprintf("The logs of only %d of %d pods were read.", maxLogPods, len(pods)))
	}
	for _, p := range pods[:min(len(pods), maxLogPods)] {
		for _, r := range w.runsOf(p) {
			log := &Log{Name: r.name, IsConsumer: len(p.consumers(w.ID)) == 1}
			for _, m := range w.members {
				if m.isCurrent && m.pod == p.name() {
					log.Members = append(log.Members, m.ID)
				}
			}
			logs, tasks = append(logs, log), append(tasks, func() (err error) {
				log.Text, err = w.readLog(ctx, p, r)
				return err
			})
		}
	}
	err := concurrently(tasks...)
	var read []Log
	for _, log := range logs {
		if len(log.Text) > 0 {
			read = append(read, *log)
		}
	}
	if err != nil && len(read) == 0 {
		w.gaps = append(w.gaps, "The logs could not be read: "+quoteSentence(err.Error()))
	}
	return read
}

// run is one run of a container.
type run struct {
	name, container string
	isPrevious      bool
}

// runsOf returns the runs that have a log, oldest first. During a back-off, the current and the previous log are the same.
func (w *Workload) runsOf(p *pod) (all []run) {
	statuses := slices.DeleteFunc(slices.Clone(p.Status.ContainerStatuses), func(s containerStatus) bool { return !slices.Contains(p.consumers(w.ID), s.Name) })
	if t := w.troubleOf(p); t != nil && t.status != nil {
		statuses = []containerStatus{*t.status}
	} else if len(statuses) > 1 { // a container that fails by itself is not the consumer's
		statuses = slices.DeleteFunc(statuses, func(s containerStatus) bool { return w.containerTrouble(p, &s) != nil })
	}
	for _, s := range statuses[:min(len(statuses), maxLogContainers)] {
		name := p.name()
		if len(p.Spec.Containers)+len(p.Spec.InitContainers) > 1 {
			name += "/" + s.Name
		}
		if last := s.LastState.Terminated; last != nil && s.State.Terminated == nil && int64(last.FinishedAt) >= w.logsFrom() {
			all = append(all, run{name, s.Name, true})
		}
		if s.State.Waiting == nil {
			all = append(all, run{name, s.Name, false})
		}
	}
	return all
}

func (w *Workload) readLog(ctx context.Context, p *pod, r run) ([]byte, error) {
	fetch := func(key, value string) ([]byte, error) {
		body, err := w.cluster.open(ctx, pathOf(podKind, p.Metadata.Namespace)+"/"+humanize.PathSegment(p.name())+"/log", url.Values{
			"container": {r.container}, "previous": {fmt.Sprint(r.isPrevious)}, "timestamps": {"true"}, "limitBytes": {fmt.Sprint(maxLogBytes)}, key: {value},
		})
		if err != nil {
			return nil, err
		}
		defer body.Close()
		return io.ReadAll(io.LimitReader(body, maxLogBytes))
	}
	head, err := fetch("sinceTime", time.UnixMilli(w.logsFrom()).UTC().Format(time.RFC3339))
	if len(head) > 0 && (head[0] < '0' || head[0] > '9') { // the kubelet reports a missing file with status 200
		return nil, fmt.Errorf("%.200s", head)
	}
	if len(head) < maxLogBytes || w.Until != 0 {
		return head, err
	}
	tail, err := fetch("tailLines", fmt.Sprint(tailLines))
	head = head[:bytes.LastIndexByte(head, '\n')+1]
	// The two parts may overlap.
	if first, _, _ := bytes.Cut(tail, []byte("\n")); len(first) > 0 && bytes.Contains(head, first) {
		head = head[:bytes.Index(head, first)]
	}
	return append(head, tail...), err
}
