package convert

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// describeClients fills in the fields of out that concern the client library and the migration to KIP-848.
func describeClients(out *api.Group, v *pipeline.View, g *pipeline.Group) {
	c := g.Clients(g.Members...)
	// A ghost member has no record that says which protocol it uses.
	if libraries := c.Identify(); libraries != clients.Unknown && !slices.ContainsFunc(g.Members, (*groups.Member).Ghost) {
		out.ClientLibraries, out.ClientLibraryUnconfirmed = libraries.Names(), !libraries.IsConfirmed()
		if name := libraries.FrameworkName(); name != "" {
			out.Framework = &api.Framework{Name: name, Confidence: string(rebalance.Likely)}
			if c.ProvesFramework() {
				out.Framework.Confidence = string(rebalance.Certain)
			}
		}
	}
	if c.ProtocolType == "consumer" && !g.IsClassicStreams() {
		configs := v.Configs()
		policy, _ := configs.Broker(g.Coordinator, "group.consumer.migration.policy")
		out.MigrationBlockers = c.MigrationBlockers(policy)
	}
}
