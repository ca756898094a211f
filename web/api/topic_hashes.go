package api

import (
	"slices"

	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
)

// GroupTopicHash is one topic's contribution to a group's hash.
type GroupTopicHash struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Stored is the hash that the coordinator used. It is null if the verdict is unknown or drift, or if the topic did
	// not exist then.
	Stored *Hash `json:"stored"`
	// Computed is the hash of the topic in the image, or null if the topic does not exist.
	Computed *Hash `json:"computed"`
	// KIP is the hash as the text of KIP-1101 specifies it, which no coordinator computes.
	KIP *Hash `json:"kip"`
}

// topicHashes fills in the group's per-topic hashes and its hash under the KIP scheme.
func topicHashes(out *Group, v *pipeline.View, g *pipeline.Group) {
	if g.Answer.Verdict == topichash.None || !v.MetadataKnown() || g.MembersProblem() != "" {
		return
	}
	topics, kip := NewTopics(v), []topichash.NamedHash{}
	for _, name := range g.SubscribedTopics {
		h := GroupTopicHash{Topic: name}
		if t, ok := v.Image.Topics().ByName(name); ok {
			h.Computed, h.KIP = topics.hash(topichash.Kafka, t), topics.hash(topichash.KIP, t)
		}
		h.Stored = storedHash(&g.Answer, name, h.Computed)
		if h.KIP != nil {
			kip = append(kip, topichash.NamedHash{Name: name, Hash: int64(*h.KIP)})
		}
		out.TopicHashes = append(out.TopicHashes, h)
	}
	out.MetadataHash.KIP = new(Hash(topics.hasher.Group(topichash.KIP, kip)))
}

// storedHash returns the hash that the coordinator used for topic, or nil if the verdict does not determine it.
func storedHash(a *topichash.Answer, topic string, computed *Hash) *Hash {
	switch {
	case a.Verdict != topichash.Match && a.Verdict != topichash.Pending && a.Verdict != topichash.Stale:
		return nil
	case !slices.Contains(a.Outdated, topic):
		return computed
	}
	for i := range a.Held {
		if a.Held[i].Name == topic {
			return new(Hash(a.Held[i].Hash))
		}
	}
	return nil
}
