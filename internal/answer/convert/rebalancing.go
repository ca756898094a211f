package convert

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

func rebalancing(g *pipeline.Group) *api.Rebalancing {
	if g.Rebalancing == nil {
		return nil
	}
	out := &api.Rebalancing{
		Since: api.Time(g.Rebalancing.Since), SinceIsBound: g.Rebalancing.Late, Joining: []api.Client{}, WaitedFor: []api.Client{},
	}
	for _, m := range g.Rebalancing.Members {
		c := api.Client{
			MemberID: m.MemberID, InstanceID: api.OrNull(m.InstanceID), ClientID: m.ClientID, ClientHost: m.ClientHost,
		}
		i := slices.IndexFunc(g.Members, func(old *groups.Member) bool { return old.ID == m.MemberID })
		if i < 0 {
			out.Joining = append(out.Joining, c)
			continue
		}
		c.RebalanceTimeoutMs = g.Members[i].RebalanceTimeoutMs
		out.WaitedFor = append(out.WaitedFor, c)
	}
	return out
}
