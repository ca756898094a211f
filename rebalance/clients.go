package rebalance

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/clients"
)

// clientsOf returns the properties of group g and of the given members that reveal their client library.
func clientsOf(g *groups.Group, members ...*groups.Member) *clients.Group {
	c := &clients.Group{ID: g.ID, Type: g.Type.String(), Members: make([]clients.Member, len(members))}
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

// librariesOf returns the client libraries that a member of the rebalance may use. A rebalance retains no protocol data,
// so the result depends only on the member's IDs.
func (r *Rebalance) librariesOf(m *Member) clients.Set {
	g := clients.Group{ID: r.Group, Type: r.Type.String(), ProtocolType: r.ProtocolType}
	return g.IdentifyMember(&clients.Member{ID: m.MemberID, ClientID: m.ClientID, Classic: r.isClassic(m)})
}

// isClassic reports whether a member of the rebalance uses the classic protocol.
func (r *Rebalance) isClassic(m *Member) bool {
	return r.Type == groups.Classic || m.SessionTimeoutMs > 0
}

// rejoinsOnRacks reports whether classic group g may rebalance when the replica racks of its topics change.
func rejoinsOnRacks(g *groups.Group) bool {
	return g.WatchesRacks() && clientsOf(g, g.Members...).Identify().Any(clients.RejoinsOnRacks)
}
