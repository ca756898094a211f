package api

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/nearest"
	"github.com/kraftside/kraftside/pipeline"
)

// MissingTopic is a subscribed topic that does not exist.
type MissingTopic struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Nearest is the existing topic that was probably intended, or null if none has a similar name.
	Nearest *string `json:"nearest"`
}

// NewSingleGroup describes g for a response about a single group. It adds details to the result of NewGroup that
// require examining every partition, topic hash and topic name.
func NewSingleGroup(v *pipeline.View, g *pipeline.Group) *Group {
	out := NewGroup(v, g)
	names{v.Image.Topics()}.unread(out, g.Group)
	topicHashes(out, v, g)
	return out
}

// SetNotCurrent records why the group's data is not current, if it is not. Missing topics and unassigned partitions are
// then withdrawn, because they come from comparing two logs that may describe different times.
func (g *Group) SetNotCurrent(reasons []NotCurrent) {
	if g.NotCurrent = reasons; len(reasons) > 0 {
		g.MissingTopics, g.Unread = nil, nil
	}
}

// unread fills in the subscribed topics and partitions that no member consumes. They are easy to miss, because they
// cause neither a rebalance nor a client error.
func (n names) unread(out *Group, g *groups.Group) {
	read := make(map[string]map[int32]bool)
	for _, m := range out.Members {
		n.mark(read, m.Assigned)
		if m.Target != nil {
			n.mark(read, *m.Target)
		}
	}
	n.mark(read, ownedAtJoin(g))
	for _, name := range g.SubscribedTopics {
		topic, exists := n.topics.ByName(name)
		if !exists {
			out.MissingTopics = append(out.MissingTopics, MissingTopic{name, text(nearest.Of(name, n.all()))})
			continue
		}
		if left := withoutReader(topic, read[name]); len(left) > 0 && hasPartitionAssignment(g) {
			if out.Unread == nil {
				out.Unread = make(Assignment)
			}
			out.Unread[name] = left
		}
	}
}

// ownedAtJoin returns the partitions that the members of a classic group owned when they joined. With cooperative
// rebalancing (KIP-429), a partition that moves has no owner until the next generation, which follows immediately.
func ownedAtJoin(g *groups.Group) Assignment {
	owned := make(Assignment)
	for _, m := range g.Members {
		if m.Classic == nil {
			continue
		}
		for _, t := range m.Classic.Owned {
			owned[t.Topic] = append(owned[t.Topic], t.Partitions...)
		}
	}
	return owned
}

// hasPartitionAssignment reports whether the members' assignments show which partitions are consumed: an assignment has
// been computed, and it consists of partitions rather than tasks.
func hasPartitionAssignment(g *groups.Group) bool {
	switch {
	case len(g.Members) == 0 || g.Type == groups.Streams:
		return false
	case g.Type == groups.Classic:
		return g.Classic != nil && g.Classic.ProtocolType == "consumer"
	}
	return g.AssignmentEpoch == g.Epoch
}

func (n names) mark(read map[string]map[int32]bool, a Assignment) {
	for topic, partitions := range a {
		if read[topic] == nil {
			read[topic] = make(map[int32]bool)
		}
		for _, p := range partitions {
			read[topic][p] = true
		}
	}
}

func withoutReader(topic image.Topic, read map[int32]bool) (left []int32) {
	for number := range topic.Partitions() {
		if !read[number] {
			left = append(left, number)
		}
	}
	slices.Sort(left)
	return left
}

func (n names) all() iter.Seq[string] {
	return func(yield func(string) bool) {
		for t := range n.topics.All() {
			if !yield(t.Name()) {
				return
			}
		}
	}
}
