package convert

import (
	"cmp"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/protocol/consumerprotocol"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// names resolves topic IDs to names using a metadata image.
type names struct {
	topics *image.TopicsImage
	former map[string]string // the names of deleted topics, by ID
}

// of returns the topic's name, or its ID if the image does not have the topic, either because it was deleted or because
// the image lags behind the offsets topic.
func (n names) of(id kafka.TopicID) string {
	if t, ok := n.topics.ByID(id); ok {
		return t.Name()
	}
	return cmp.Or(n.former[id.String()], id.String())
}

func (n names) assignment(partitions []groups.TopicPartitions) api.Assignment {
	a := make(api.Assignment, len(partitions))
	for i := range partitions {
		p := &partitions[i]
		name := p.Topic
		if name == "" {
			name = n.of(p.TopicID)
		}
		a[name] = append(a[name], p.Partitions...)
	}
	return a
}

func (n names) member(g *groups.Group, m *groups.Member) api.Member {
	out := api.Member{
		MemberID:         m.ID,
		InstanceID:       api.OrNull(m.InstanceID),
		RackID:           api.OrNull(m.RackID),
		ClientID:         m.ClientID,
		ClientHost:       m.ClientHost,
		SubscribedTopics: api.OrEmpty(m.SubscribedTopics),
		SubscribedRegex:  api.OrNull(m.SubscribedRegex),
		MemberEpoch:      m.Epoch,
		Assigned:         n.assignment(m.Assigned),
	}
	if g.Type == groups.Classic {
		out.Classic = classicClient(m.Classic)
		if g.Classic != nil && g.Classic.ProtocolType == "consumer" && m.Classic != nil {
			out.Unparsable = consumerprotocol.Unparsable(m.Classic.Subscription, m.Classic.Assignment)
		}
		return out
	}
	out.ClassicProtocol = m.ClassicProtocol
	out.State, out.Target = new(m.State.String()), new(n.assignment(m.Target))
	if len(m.PendingRevocation) > 0 {
		out.PendingRevocation = n.assignment(m.PendingRevocation)
	}
	out.Streams = streamsMember(m.Streams)
	return out
}
