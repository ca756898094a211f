package convert

import (
	"slices"

	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// topicHashes fills in the group's per-topic hashes and its hash under the KIP scheme.
func topicHashes(out *api.Group, v *pipeline.View, g *pipeline.Group) {
	if g.Answer.Verdict == topichash.None || !v.MetadataKnown() || g.MembersProblem() != "" {
		return
	}
	topics, kip := NewTopics(v), []topichash.NamedHash{}
	for _, name := range g.SubscribedTopics {
		h := api.GroupTopicHash{Topic: name}
		if t, ok := v.Image.Topics().ByName(name); ok {
			h.Computed, h.KIP = topics.hash(topichash.Kafka, t), topics.hash(topichash.KIP, t)
		}
		h.Stored = storedHash(&g.Answer, name, h.Computed)
		if h.KIP != nil {
			kip = append(kip, topichash.NamedHash{Name: name, Hash: int64(*h.KIP)})
		}
		out.TopicHashes = append(out.TopicHashes, h)
	}
	out.MetadataHash.KIP = new(api.Hash(topics.hasher.Group(topichash.KIP, kip)))
}

// storedHash returns the hash that the coordinator used for topic, or nil if the verdict does not determine it.
func storedHash(a *topichash.Answer, topic string, computed *api.Hash) *api.Hash {
	switch {
	case a.Verdict != topichash.Match && a.Verdict != topichash.Pending && a.Verdict != topichash.Stale:
		return nil
	case !slices.Contains(a.Outdated, topic):
		return computed
	}
	for i := range a.Held {
		if a.Held[i].Name == topic {
			return new(api.Hash(a.Held[i].Hash))
		}
	}
	return nil
}
