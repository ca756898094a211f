package assignor

import (
	"strconv"

	"github.com/kraftside/kraftside/groups"
)

// assignTasks assigns the tasks of a streams group. Members also report their local task state to the coordinator, but
// no record contains that state. If a stateful task moves, Kafka may prefer a member that has the task's state, so the
// result is then not exact.
func (a *Assignor) assignTasks(g *groups.Group) (Assignment, error) {
	topology, replicas := a.loadTasks(g), standbyReplicas(g)
	t, n := &a.table, len(g.Members)
	next, exact, err := a.withBothTieOrders(func() ([][]groups.TopicPartitions, error) {
		a.stickyTasks(replicas)
		return append(t.list(t.ownerOf), t.list(t.sharersOf)...), nil
	})
	out := Assignment{Tasks: make([]groups.Tasks, n), Exact: exact && topology.sure && !t.movesState}
	for i := range out.Tasks {
		out.Tasks[i] = groups.Tasks{Active: asTasks(next[i]), Standby: asTasks(next[n+i])}
	}
	return out, err
}

// loadTasks fills the table for a streams group, treating subtopologies as topics and tasks as partitions. Any member
// can be assigned any task.
func (a *Assignor) loadTasks(g *groups.Group) topology {
	t := &a.table
	*t = table{members: t.members[:0], owner: t.owner[:0], byName: true}
	for i, m := range g.Members {
		t.members = append(t.members, member{Member: m, had: had(g, m), index: int32(i)})
	}
	if g.Streams == nil || g.Streams.Topology == nil {
		return topology{}
	}
	out := a.configure(g.Streams.Topology)
	for i, tasks := range out.tasks {
		s := &g.Streams.Topology.Subtopologies[i]
		t.topics = append(t.topics, topic{name: s.ID, partitions: tasks, stateful: len(s.Changelogs) > 0})
	}
	t.layOut()
	return out
}

// asPartitions represents tasks as partitions of topics that are named after their subtopologies.
func asPartitions(tasks []groups.TaskIDs) []groups.TopicPartitions {
	out := make([]groups.TopicPartitions, len(tasks))
	for i, t := range tasks {
		out[i] = groups.TopicPartitions{Topic: t.Subtopology, Partitions: t.Partitions}
	}
	return out
}

func asTasks(partitions []groups.TopicPartitions) []groups.TaskIDs {
	if partitions == nil {
		return nil
	}
	out := make([]groups.TaskIDs, len(partitions))
	for i, p := range partitions {
		out[i] = groups.TaskIDs{Subtopology: p.Topic, Partitions: p.Partitions}
	}
	return out
}

// assignedTasks returns a member's current tasks. The streams assignor starts from these rather than from the target
// assignment.
func assignedTasks(m *groups.Member) groups.Tasks {
	if m.Streams == nil {
		return groups.Tasks{}
	}
	return m.Streams.Assigned
}

// standbyReplicas returns the num.standby.replicas value used for the group's last assignment. It returns 0 for Kafka
// 4.1, which does not record the value.
func standbyReplicas(g *groups.Group) int {
	if g.Streams == nil {
		return 0
	}
	for _, c := range g.Streams.AssignmentConfigs {
		if c.Key == "num.standby.replicas" {
			n, _ := strconv.Atoi(c.Value)
			return n
		}
	}
	return 0
}
