package groups

import "github.com/kraftside/kraftside/internal/protocol/clients"

// Clients returns the properties of the group and of the given members that reveal their client library. The result has
// an internal type, and is meant only for kraftside's own packages.
func (g *Group) Clients(members ...*Member) *clients.Group {
	c := &clients.Group{ID: g.ID, Type: g.Type.String(), Topics: g.SubscribedTopics, Members: make([]clients.Member, len(members))}
	if g.Classic != nil {
		c.ProtocolType, c.Assignor, c.Leader = g.Classic.ProtocolType, g.Assignor, g.Classic.Leader
	}
	for i, m := range members {
		c.Members[i] = clients.Member{ID: m.ID, ClientID: m.ClientID, Classic: m.ClassicProtocol}
		if m.Classic != nil {
			c.Members[i].Subscription, c.Members[i].Assignment = m.Classic.Subscription, m.Classic.Assignment
		}
	}
	return c
}

// ProcessID returns the ID of a member's Kafka Streams instance with either protocol, or "" for other members.
func (m *Member) ProcessID() string {
	switch {
	case m.Streams != nil:
		return m.Streams.ProcessID
	case m.Classic != nil && m.Classic.Streams != nil:
		return m.Classic.Streams.ProcessID
	}
	return ""
}
