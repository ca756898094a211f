package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

// topicName returns the name of the topic in an assignment, or "" if its ID is not in the metadata.
func topicName(topics *image.TopicsImage, t *groups.TopicPartitions) string {
	if t.Topic != "" || t.TopicID == (kafka.TopicID{}) {
		return t.Topic
	}
	if topic, exists := topics.ByID(t.TopicID); exists {
		return topic.Name()
	}
	return ""
}

// isDeleted reports whether the topic in an assignment is known to be absent from the metadata.
func (d *diagnosis) isDeleted(t *groups.TopicPartitions) bool {
	return !d.NoMetadata && topicName(d.Topics, t) == ""
}

// subscribes reports whether the group consumes a topic. A group without members is assumed to consume every topic that
// it has committed to.
func (d *diagnosis) subscribes(topic string) bool {
	_, found := slices.BinarySearch(d.SubscribedTopics, topic)
	return found || len(d.SubscribedTopics) == 0
}

// eachConsumedTopic calls f with each topic that the group subscribes to or, if it has no subscription, has committed to.
func (d *diagnosis) eachConsumedTopic(f func(name string)) {
	for _, name := range d.SubscribedTopics {
		f(name)
	}
	for i := 0; len(d.SubscribedTopics) == 0 && i < len(d.offsets); i++ {
		if i == 0 || d.offsets[i].Topic != d.offsets[i-1].Topic {
			f(d.offsets[i].Topic)
		}
	}
}

// missingTopics returns the subscribed topics that are neither in the metadata nor hidden. It separates the internal
// topics of a streams group from the others.
func (d *diagnosis) missingTopics() (external, internal []string) {
	declared := d.internalTopics()
	for _, name := range d.SubscribedTopics {
		switch _, exists := d.Topics.ByName(name); {
		case exists, slices.Contains(d.hiddenTopics, name):
		case slices.Contains(declared, name):
			internal = append(internal, name)
		default:
			external = append(external, name)
		}
	}
	return external, internal
}

// internalTopics returns the topics that the coordinator must create for a streams group that is not ready.
func (d *diagnosis) internalTopics() (names []string) {
	if d.Streams == nil || d.Streams.Topology == nil || d.State != groups.NotReady {
		return nil
	}
	for _, s := range d.Streams.Topology.Subtopologies {
		names = append(names, groups.TopicNames(slices.Concat(s.RepartitionSources, s.Changelogs))...)
	}
	return names
}

// AheadOfMetadata reports whether group g was assigned a topic that the metadata is too old to contain. rebalances is
// ordered newest first.
func AheadOfMetadata(g *groups.Group, rebalances []*rebalance.Rebalance, metadata *image.MetadataImage) bool {
	if len(rebalances) == 0 || max(rebalances[0].StartedAt, rebalances[0].TargetAt) < metadata.Provenance().AppendTime {
		return false
	}
	topics := metadata.Topics()
	unknown := func(name string) bool {
		_, exists := topics.ByName(name)
		return !exists
	}
	if g.Type == groups.Streams { // tasks do not name topics, but the group is ready only if all of its topics exist
		return g.State != groups.NotReady && slices.ContainsFunc(g.SubscribedTopics, unknown)
	}
	return slices.ContainsFunc(g.Members, func(m *groups.Member) bool {
		latest := m.Target // the current assignment may predate the deletion of a topic
		if g.Type == groups.Classic {
			latest = m.Assigned
		}
		return slices.ContainsFunc(latest, func(t groups.TopicPartitions) bool {
			return len(t.Partitions) > 0 && unknown(topicName(topics, &t))
		})
	})
}

func leaderOf(topics *image.TopicsImage, p lag.Partition) kafka.NodeID {
	var state image.Partition
	if topic, exists := topics.ByName(p.Topic); exists && topic.Partition(p.Number, &state) {
		return state.Leader
	}
	return kafka.NoNode
}

// usuallyLeads reports whether a broker is the current or the preferred leader of a partition.
func usuallyLeads(topics *image.TopicsImage, p lag.Partition, broker kafka.NodeID) bool {
	var state image.Partition
	topic, exists := topics.ByName(p.Topic)
	return exists && topic.Partition(p.Number, &state) && (state.Leader == broker || slices.Index(state.Replicas, broker) == 0)
}

// matchesNoTopic reports whether the members subscribe only to patterns that match no topic. A classic member sends the matching
// topics instead of its pattern.
func (d *diagnosis) matchesNoTopic() bool {
	isUnreadable := func(m *groups.Member) bool { return m.Classic != nil && len(m.Classic.Subscription) == 0 }
	return d.IsConsumerGroup() && len(d.Members) > 0 && len(d.SubscribedTopics) == 0 && !d.MayLackTopics() && !d.Polled &&
		!slices.ContainsFunc(d.Members, func(m *groups.Member) bool { return isUnreadable(m) || countPartitions(m.Assigned) > 0 })
}
