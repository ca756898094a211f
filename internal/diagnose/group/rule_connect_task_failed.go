package group

import (
	"cmp"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "connectTaskFailed", Rank: 52, Problem: engine.ProgressProblem, Symptom: cannotJoin, NamesCause: true,
	Needs:      engine.State,
	Supersedes: []engine.Kind{"noConsumers", "crashLoop"},
	Was:        "had connector tasks that were not running{for}",
	Check:      (*diagnosis).checkConnectTaskFailed,
	Manual: engine.Manual{
		Stage:   engine.Ownership,
		Meaning: "A Kafka Connect task has failed, and Kafka Connect does not restart it.",
		Evidence: "The [status topic](frameworks.md#kafka-connect) says FAILED. Without the status topic, the " +
			"evidence is a sink task that has been assigned to a worker for 90 s, but has no consumer. The finding is " +
			"critical if the connector has no working task left and messages are waiting. A source connector has no " +
			"consumer group, so its failed tasks are reported as a warning on the workers' group.",
		Confirm: "`GET /connectors/NAME/status` shows the task's state and its stack trace.",
		Fix:     "Fix what the exception names, and call `POST /connectors/NAME/restart?includeTasks=true&onlyFailed=true`.",
		FalseAlarms: "Without the status topic, a task that is blocked for longer than `max.poll.interval.ms` looks the same. So does " +
			"a paused connector after its worker has restarted.",
		Limits: "Without the status topic, one instance must read both the sink's group and the workers' group.",
	},
})

func (d *diagnosis) checkConnectTaskFailed() {
	if isWorkerGroup(d.Group.Group) {
		d.checkTasksWithoutGroup()
		return
	}
	name := d.connector()
	if name == "" {
		return
	}
	f, text := d.reportedFailure(name)
	if d.statusOf(name) == nil {
		f, text = d.inferredFailure(name)
	}
	if f.Severity == "" {
		return
	}
	s := d.stalled(func(*lag.PartitionLag) bool { return len(d.Members) == 0 })
	if s.partitions != nil {
		f.Partitions, f.Messages = s.partitions, s.messages
		text.Note(s.messages.Plural("message is", "messages are") + " waiting.")
		// The outage began when the last task stopped, which may be long after the first failed.
		if f.Since = max(f.Since, d.lastLeave()); d.Now-f.Since < baseline.FadeAfter {
			f.Severity = engine.Critical
		}
	}
	f.CoversSubject = true
	d.add(f, text)
}

// reportedFailure returns the zero values unless the status topic reports a failure of the connector or its tasks.
func (d *diagnosis) reportedFailure(name string) (f engine.Finding, text findingText) {
	c := d.statusOf(name)
	if c == nil {
		return f, text
	}
	first, subject := c.Status, "connector "+humanize.Name(name)
	if tasks := tasksIn(c, connect.Failed); tasks != nil {
		first, subject = c.Tasks[tasks[0]], describeTasks(tasks)+" of "+subject
		for _, number := range tasks {
			if c.Tasks[number].Since < first.Since {
				first = c.Tasks[number]
			}
		}
	}
	if first.State != connect.Failed {
		return f, text
	}
	f = engine.Finding{Severity: engine.Warning, Since: first.Since, Persists: true, Exception: first.Exception,
		SharedID: "connectTaskFailed/" + name} // the worker group may report it too, on another sidecar
	return f, findingText{
		Summary:  "Kafka Connect reports " + subject + " as FAILED",
		Evidence: "The first failure was on worker " + humanize.Name(first.Worker) + ".",
		Remedy:   adviseTaskRestart(name),
	}
}

func adviseTaskRestart(connector string) string {
	if isDedicatedMirror(connector) {
		return "Fix what the exception in MirrorMaker 2's log names, and restart that process. It does not restart a failed task."
	}
	return "Read the state with " + restCall("GET", connector, "status") + ". If a task has failed, fix what its exception names, and call " +
		restCall("POST", connector, "restart?includeTasks=true&onlyFailed=true") + ". Kafka Connect does not restart a failed task. " +
		"Do not delete the group, which holds the connector's offsets."
}

// inferredFailure returns the zero values unless the workers have assigned a task that has no consumer.
func (d *diagnosis) inferredFailure(name string) (f engine.Finding, text findingText) {
	deployed := d.surroundings.deployments()[name]
	if deployed == nil || deployed.workers.Rebalancing != nil || d.Rebalancing != nil {
		return f, text
	}
	missing := slices.DeleteFunc(slices.Clone(deployed.tasks), func(task int32) bool {
		return slices.ContainsFunc(d.Members, func(m *groups.Member) bool {
			connector, number := clients.SinkTask(m.ClientID)
			return number == task || connector == "" // a custom client ID may belong to any task
		})
	})
	if len(missing) == 0 {
		return f, text
	}
	since := cmp.Or(d.lastLeave(), d.completeSince)
	if d.Now-max(since, d.taskAssignedAt(deployed, name, missing)) < stallWarning {
		return f, text
	}
	slices.Sort(missing)
	return engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely, Since: since, SinceIsBound: d.lastLeave() == 0,
		Persists: true}, findingText{
		Summary: describeTasks(missing) + " of connector " + humanize.Name(name) + " should be running, but " +
			map[bool]string{true: "has", false: "have"}[len(missing) == 1] + " no consumer",
		Evidence: "The workers in group " + humanize.Name(deployed.workers.ID) + " have assigned " + humanize.Count(len(deployed.tasks), "task") +
			", but the connector's group has " + humanize.Count(len(d.Members), "member") + ".",
		Detail: "A task that has failed, is blocked or started paused looks like that. " + d.describeMissingStatus(name),
		Remedy: adviseTaskRestart(name),
	}
}

// lastLeave returns when a member last left the group, or 0 if that is unknown.
func (d *diagnosis) lastLeave() int64 {
	for _, r := range d.rebalances {
		if slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.Left }) {
			return r.StartedAt
		}
	}
	return 0
}

// taskAssignedAt returns when one of a connector's given tasks last moved to a worker, or 0 if that is unknown.
func (d *diagnosis) taskAssignedAt(deployed *deployment, name string, tasks []int32) int64 {
	for _, r := range d.surroundings.rebalances(deployed.workers.ID) {
		for i := range r.Members {
			isNew := func(task int32) bool {
				return holds(r.Members[i].After, name, task) && !holds(r.Members[i].Before, name, task)
			}
			if slices.ContainsFunc(tasks, isNew) {
				return r.StartedAt
			}
		}
	}
	return 0
}

// holds reports whether an assignment by name includes a partition or a task.
func holds(assignment []groups.TopicPartitions, name string, number int32) bool {
	return slices.ContainsFunc(assignment, func(t groups.TopicPartitions) bool {
		return t.Topic == name && slices.Contains(t.Partitions, number)
	})
}

// checkTasksWithoutGroup reports the failures among a worker group's connectors that no known sink group reports.
func (d *diagnosis) checkTasksWithoutGroup() {
	for _, m := range d.Members {
		for _, name := range workerOf(m).Connectors {
			if f, text := d.reportedFailure(name); f.Severity != "" && !d.surroundings.hasGroup(clients.SinkGroupPrefix+name) {
				d.add(f, text)
			}
		}
	}
}
