package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// isConnect reports whether g is a group of Kafka Connect workers. Kafka Connect, like Kafka Streams, decides on the
// client side when a group rebalances, and records its plans in the group's protocol metadata.

func isConnect(g *groups.Group) bool { return g.Classic != nil && g.Classic.ProtocolType == "connect" }

// delayOf returns how long, in milliseconds, Kafka Connect leaves a departed worker's tasks unassigned in case the
// worker returns.
func delayOf(g *groups.Group) (ms int32) {
	for _, m := range g.Members {
		if m.Classic != nil && m.Classic.Connect != nil {
			ms = max(ms, m.Classic.Connect.Delay)
		}
	}
	return ms
}

func configOffset(g *groups.Group) (offset int64) {
	for _, m := range g.Members {
		if m.Classic != nil && m.Classic.Connect != nil {
			offset = max(offset, m.Classic.Connect.ConfigOffset)
		}
	}
	return offset
}

// delayed returns the Kafka Connect tasks that were left unassigned in the previous generation because of the scheduled
// rebalance delay, and are assigned in the new generation.
func delayed(before, after *groups.Group) []slot {
	if delayOf(before) == 0 || configOffset(before) != configOffset(after) {
		return nil
	}
	return tasksOnlyIn(after, before)
}

// tasksOnlyIn returns the tasks that are assigned in generation g but not in other, sorted.
func tasksOnlyIn(g, other *groups.Group) []slot {
	return slices.Compact(slices.Collect(slots(outside(assignedIn(g), assignedIn(other)))))
}

func connectTasks(list []slot) (tasks []wording.ConnectTask) {
	for _, s := range list {
		tasks = append(tasks, wording.ConnectTask{Connector: s.topic, Number: s.partition})
	}
	return tasks
}

// classicDeparture returns the consequences of a member's departure from a classic group. The group is slow to notice a
// stopped Kafka Streams instance, because the instance's consumers do not leave the group. Kafka Connect may reserve a
// departed worker's tasks in case the worker returns.
func classicDeparture(m *groups.Member, after *groups.Group) (d wording.ClassicDeparture) {
	if m.Classic != nil && m.Classic.Streams != nil {
		d.StreamsSessionMs = m.SessionTimeoutMs
	}
	if d.DelayMs = delayOf(after); d.DelayMs > 0 {
		d.HeldTasks = connectTasks(slices.Collect(slots(outside(m.Assigned, assignedIn(after)))))
	}
	return d
}

// connectorChanges compares the connectors and tasks of two Kafka Connect generations. A new connector gets its tasks
// one generation after it is assigned to a worker.
func connectorChanges(before, after *groups.Group) (created, deleted []string, added []wording.ConnectTask) {
	was, is := connectorsOf(before), connectorsOf(after)
	if len(without(memberIDs(before), memberIDs(after))) == 0 { // otherwise they may have left with their worker
		deleted = without(was, is)
	}
	return without(is, was), deleted, connectTasks(tasksOnlyIn(after, before))
}

func connectorsOf(g *groups.Group) (names []string) {
	for _, m := range g.Members {
		if m.Classic != nil && m.Classic.Connect != nil {
			names = append(names, m.Classic.Connect.Connectors...)
		}
	}
	slices.Sort(names)
	return names
}

func memberIDs(g *groups.Group) (ids []string) {
	for _, m := range g.Members {
		ids = append(ids, m.ID)
	}
	return ids
}

// assignedTopics returns the names of the topics that classic group g's members are assigned.
func assignedTopics(g *groups.Group) map[string]bool {
	names := make(map[string]bool)
	for _, m := range g.Members {
		for i := range m.Assigned {
			if len(m.Assigned[i].Partitions) > 0 {
				names[m.Assigned[i].Topic] = true
			}
		}
	}
	return names
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(name string) bool { return slices.Contains(others, name) })
}

// probing reports whether Kafka Streams had scheduled a probing rebalance for the given time, in Unix milliseconds. A
// probing rebalance checks whether warm-up tasks have caught up. The coordinator's clock may differ from the client's
// by Skew.
func probing(before *groups.Group, at int64) bool {
	return slices.ContainsFunc(before.Members, func(m *groups.Member) bool {
		s := m.Classic.Streams
		scheduled := s != nil && s.NextRebalance > 0 && s.NextRebalance != record.NoRebalance
		return scheduled && s.NextRebalance <= at+Skew
	})
}
