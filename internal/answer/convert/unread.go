package convert

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/text/nearest"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// SingleGroup describes g for a response about a single group. It adds details to the result of Group that
// require examining every partition, topic hash and topic name.
func SingleGroup(v *pipeline.View, g *pipeline.Group) *api.Group {
	out := Group(v, g)
	names{topics: v.Image.Topics()}.unread(out, g.Group)
	out.MissingTopics = slices.DeleteFunc(out.MissingTopics, func(m api.MissingTopic) bool { return v.TopicMayBeHidden(m.Topic) })
	if !v.MetadataKnown() || group.AheadOfMetadata(g.Group, v.Rebalances(g.ID), v.Image) {
		out.MissingTopics = nil // they may exist
	}
	topicHashes(out, v, g)
	return out
}

// unread fills in the subscribed topics and partitions that no member consumes.
func (n names) unread(out *api.Group, g *groups.Group) {
	for _, name := range g.SubscribedTopics {
		if _, exists := n.topics.ByName(name); !exists {
			out.MissingTopics = append(out.MissingTopics, api.MissingTopic{Topic: name, Nearest: api.OrNull(nearest.Of(name, n.allExcept(g.SubscribedTopics)))})
		}
	}
	out.Unread = group.Unassigned(g, n.topics)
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
