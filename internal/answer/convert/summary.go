package convert

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Summary summarizes g as of v. The lag l may be nil.
func Summary(v *pipeline.View, g *pipeline.Group, l *lag.Group) *api.Summary {
	s := &api.Summary{
		Group: g.ID, Type: g.Type.String(), Assignor: api.OrNull(g.Assignor), State: string(g.CurrentState()),
		Members:     len(g.Members),
		Coordinator: api.Node(g.Coordinator), Verdict: string(g.Answer.Verdict), OutdatedTopics: g.Answer.Outdated,
		Lag: GroupLag(l), ReadAt: readAt(v, g), Polled: newGroupPoll(v, g),
	}
	if g.Rebalancing != nil { // g.Members is the last generation
		s.Members = len(g.Rebalancing.Members)
	}
	if g.Classic != nil {
		s.ProtocolType = g.Classic.ProtocolType
	}
	if l != nil {
		s.TopicLags = make(map[string]api.Lag)
		for topic, topicLag := range l.Topics {
			s.TopicLags[topic] = newLag(&topicLag)
		}
	}
	return s
}
