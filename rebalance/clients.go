package rebalance

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/protocol/clients"
)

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
	return g.WatchesRacks() && g.Clients(g.Members...).Identify().Any(clients.RejoinsOnRacks)
}
