package api

import (
	"slices"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/clients"
	"github.com/kraftside/kraftside/pipeline"
)

// clientsOf returns the properties of g that reveal its client library. Use clientsOf(g).Identify() to recognize it.
func clientsOf(g *groups.Group) *clients.Group {
	c := &clients.Group{ID: g.ID, Type: g.Type.String(), Members: make([]clients.Member, len(g.Members))}
	if g.Classic != nil {
		c.ProtocolType, c.Assignor, c.Leader = g.Classic.ProtocolType, g.Assignor, g.Classic.Leader
	}
	for i, m := range g.Members {
		c.Members[i] = clients.Member{ID: m.ID, ClientID: m.ClientID, Classic: m.ClassicProtocol}
		if m.Classic != nil {
			c.Members[i].Subscription, c.Members[i].Assignment = m.Classic.Subscription, m.Classic.Assignment
		}
	}
	return c
}

// describeClients fills in the fields of out that concern the client library and the migration to KIP-848.
func describeClients(out *Group, v *pipeline.View, g *pipeline.Group) {
	c := clientsOf(g.Group)
	// A ghost member has no record that says which protocol it uses.
	if libraries := c.Identify(); libraries != clients.Unknown && !slices.ContainsFunc(g.Members, (*groups.Member).Ghost) {
		out.ClientLibraries = libraries.Names()
	}
	if c.ProtocolType == "consumer" && !g.IsClassicStreams() {
		configs := brokerconfig.Configs{Log: v.Image.Configs(), Told: v.BrokerConfigs}
		policy, _ := configs.Broker(g.Coordinator, "group.consumer.migration.policy")
		out.MigrationBlockers = c.MigrationBlockers(policy)
	}
}
