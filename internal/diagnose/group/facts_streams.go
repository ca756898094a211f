package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
	"strconv"
)

func (d *diagnosis) isStreams() bool { return d.Type == groups.Streams || d.IsClassicStreams() }

// subtopologyOf returns the ID of the Kafka Streams subtopology that consumes a topic, or "" if that is unknown.
func (d *diagnosis) subtopologyOf(topic string) string {
	if d.Streams != nil && d.Streams.Topology != nil {
		for _, s := range d.Streams.Topology.Subtopologies {
			isInternal := slices.ContainsFunc(s.RepartitionSources, func(t groups.InternalTopic) bool { return t.Name == topic })
			if isInternal || slices.Contains(s.Sources, topic) {
				return s.ID
			}
		}
	}
	for _, m := range d.Members {
		if m.Classic == nil || m.Classic.Streams == nil || len(m.Classic.Streams.Subtopologies) != countPartitions(m.Assigned) {
			continue
		}
		for i := range m.Assigned {
			if m.Assigned[i].Topic == topic && len(m.Assigned[i].Partitions) > 0 {
				return strconv.Itoa(int(m.Classic.Streams.Subtopologies[countPartitions(m.Assigned[:i])]))
			}
		}
	}
	return ""
}

// handover describes how a Kafka Streams task came to its current instance.
type handover struct {
	at    int64
	owner *rebalance.Member
}

// handoverOf returns the last move of a partition's task from one instance to another. ok is false if no retained rebalance
// shows one. Threads of the same instance share its state, and so does its next process if it has the same ID.
func (d *diagnosis) handoverOf(p lag.Partition) (h handover, ok bool) {
	name := p.Topic
	if d.Type == groups.Streams {
		name = d.subtopologyOf(p.Topic)
	}
	for _, r := range d.rebalances {
		for i := range r.Members {
			if m := &r.Members[i]; holds(m.After, name, p.Number) && (h.owner == nil || m.ProcessID == h.owner.ProcessID) {
				h = handover{r.StartedAt, m}
			}
		}
		isPredecessor := func(m rebalance.Member) bool {
			return h.owner != nil && m.ProcessID != h.owner.ProcessID && holds(m.Before, name, p.Number)
		}
		if slices.ContainsFunc(r.Members, isPredecessor) {
			return h, true
		}
	}
	return h, false
}
