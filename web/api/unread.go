package api

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/text/nearest"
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
	names{topics: v.Image.Topics()}.unread(out, g.Group)
	out.MissingTopics = slices.DeleteFunc(out.MissingTopics, func(m MissingTopic) bool { return v.TopicMayBeHidden(m.Topic) })
	if !v.MetadataKnown() || diagnose.AheadOfMetadata(g.Group, v.Rebalances(g.ID), v.Image) {
		out.MissingTopics = nil // they may exist
	}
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

// unread fills in the subscribed topics and partitions that no member consumes.
func (n names) unread(out *Group, g *groups.Group) {
	for _, name := range g.SubscribedTopics {
		if _, exists := n.topics.ByName(name); !exists {
			out.MissingTopics = append(out.MissingTopics, MissingTopic{name, text(nearest.Of(name, n.allExcept(g.SubscribedTopics)))})
		}
	}
	out.Unread = diagnose.Unassigned(g, n.topics)
}

// allExcept yields the name of every topic that is not in a sorted list.
func (n names) allExcept(sorted []string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for t := range n.topics.All() {
			if _, isListed := slices.BinarySearch(sorted, t.Name()); !isListed && !yield(t.Name()) {
				return
			}
		}
	}
}
