package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

// This file answers questions about Kafka Connect, Kafka Streams, Spring Kafka, and jobs such as Flink's.

var neverJoins = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	if !q.isSimple() {
		return fact{}
	}
	f := infer.Hinted("The group commits without joining, as Flink does after each checkpoint.").
		Noting("If only checkpoints fail, messages may still be processed.")
	if len(q.healthy) > 0 { // a checkpoint commits all partitions of its job together
		return f.Noting("Other partitions still advance, so two jobs may share the group ID.")
	}
	return f
})

var isRetryTier = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.HintedIf(q.Finding.IsOnlyAbout(func(topic string) bool { return isRetryTopic(topic) && retryDelay(topic) == 0 }),
		"A retry topic's messages wait for a back-off that no record holds.")
})

var lacksConnectorStatus = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	name := q.connector()
	if name == "" || q.statusOf(name) != nil {
		return fact{}
	}
	return infer.Hinted("The group belongs to connector " + humanize.Name(name) + ".").Noting(q.describeMissingStatus(name))
})

var isStalledSink = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	return infer.HintedIf(q.connector() != "" && len(q.healthy) == 0 && q.Finding.Kind != "crashLoop",
		"A Kafka Connect task that retries a write stays RUNNING, and commits nothing.")
})

var connectorReconfigured = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	name := q.connector()
	if name == "" {
		return fact{}
	}
	deployed := q.surroundings.deployments()[name]
	// The tasks that a config change restarts return within a few heartbeats of the workers' rebalance.
	followsChange := func(at int64) bool {
		return deployed != nil && slices.ContainsFunc(q.surroundings.rebalances(deployed.workers.ID), func(w *rebalance.Rebalance) bool {
			return w.Kind() == rebalance.ConnectorsChanged && max(at-w.StartedAt, w.StartedAt-at) <= engine.MinGrace
		})
	}
	if q.Ask(beganWithOwners).IsHint && followsChange(q.lastJoin()) {
		return infer.Recorded("connector "+humanize.Name(name)+" was reconfigured",
			"Its tasks restarted for a config change, and have not advanced since.").
			FixedBy("Review the last change of its config. If data still arrives at the destination, the tasks only fail to commit, and " +
				"a restart repeats messages.")
	}
	restarts := slices.DeleteFunc(slices.Clone(q.rebalances), func(r *rebalance.Rebalance) bool {
		return q.Ask(rebalancesRecur).Is != infer.True || r.StartedAt < q.Finding.Since ||
			!slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.Joined })
	})
	matched := len(slices.DeleteFunc(slices.Clone(restarts), func(r *rebalance.Rebalance) bool { return !followsChange(r.StartedAt) }))
	if 2*matched <= len(restarts) {
		if deployed != nil || q.Ask(rebalancesRecur).Is != infer.True {
			return fact{}
		}
		return infer.Hinted("Each change of a connector's config restarts its tasks.").
			Noting("This kraftside instance does not follow the worker group.")
	}
	return infer.Recorded("connector "+humanize.Name(name)+" keeps being reconfigured, which restarts its tasks",
		fmt.Sprintf("Its workers in group %s rebalanced for a config change in %d of %d restarts.", humanize.Name(deployed.workers.ID),
			matched, len(restarts))).
		FixedBy("Stop whatever keeps writing a different config to " + restCall("PUT", name, "config") + ", such as an operator or a deployment job.")
})

var usesStreams = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact { return infer.ObservedIf(q.isStreams(), "") })

var lagsDownstream = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	id := q.downstreamOf(q.Finding)
	return infer.HintedIf(id != "", "Only the input of subtopology "+humanize.Name(id)+" lags.")
})

var uncommittedSinceJoin = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	joined := q.lastJoin()
	if joined > 0 && engine.Every(q.affected, func(p partition) bool { return p.CommittedAt > joined+engine.MinGrace }) &&
		q.findRestoration().partitions == nil {
		return infer.Refuted("The tasks have committed since the last member joined")
	}
	return infer.Observed("No record shows whether an instance is restoring state.")
})

var tasksMoved = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	r, size := q.findRestoration(), q.surroundings.changelogSize(q.ID, engine.Distinct(q.affected, func(p partition) int32 { return p.Number }))
	// A restoration cannot take longer than the slowest rate allows.
	isPlausible := func(since int64) bool {
		return q.Finding.Kind != "crashLoop" && q.Now-since < size*second/slowestRestore
	}
	if r.partitions != nil && r.isPrompt && isPlausible(r.movedAt) {
		return infer.Recorded("it is still restoring state", r.describeMove()).Noting(r.describeSize())
	}
	return infer.HintedIf(isPlausible(q.lastJoin()),
		"The changelogs hold up to "+humanize.Count(size, "record")+", which the instance may be restoring.")
})

// A restarted process would lose all of its threads, and reuse their names. A single replacement may have any reason.
var threadsReplaced = infer.NewQuestion(infer.CurrentState, func(q *inquiry) fact {
	type thread struct{ process, name string }
	replacements, hasLost := 0, make(map[string]bool) // by process ID, since the process started
	for _, r := range slices.Backward(q.rebalances) {
		existed, isRunning, hasThreads := make(map[thread]bool), make(map[string]bool), make(map[string]bool)
		for i := 0; r.StartedAt >= q.Onset.From && i < len(r.Members); i++ {
			m := &r.Members[i]
			if !m.Joined {
				existed[thread{m.ProcessID, m.ClientID}], isRunning[m.ProcessID] = true, true
			}
			hasThreads[m.ProcessID], hasLost[m.ProcessID] = hasThreads[m.ProcessID] || !m.Left, hasLost[m.ProcessID] || m.Left
		}
		for _, m := range r.Members {
			if hasRestarted := m.Joined && existed[thread{m.ProcessID, m.ClientID}]; hasRestarted || !hasThreads[m.ProcessID] {
				hasLost[m.ProcessID] = false
			}
		}
		for _, m := range r.Members {
			if m.Joined && m.ProcessID != "" && isRunning[m.ProcessID] && hasLost[m.ProcessID] {
				replacements++
			}
		}
	}
	if replacements <= 1 {
		return fact{}
	}
	return infer.Recorded("a stream thread keeps failing, and Kafka Streams keeps replacing it",
		fmt.Sprintf("%d threads have taken the place of others in a process that kept running.", replacements))
})
