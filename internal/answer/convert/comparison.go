package convert

import (
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/web/api"
)

func newComparison(c *rootcause.Comparison) *api.Comparison {
	if c == nil {
		return nil
	}
	out := &api.Comparison{Scope: c.Scope, Change: c.Change, Outcome: c.Outcome, OmittedAttempts: c.Omitted}
	for _, a := range c.Attempts {
		out.Attempts = append(out.Attempts, api.Attempt{
			MemberID: a.MemberID, InstanceID: a.InstanceID, ClientID: a.ClientID, Host: a.Host,
			From: api.TimeOf(a.From), Until: api.TimeOf(a.Until), Incumbent: a.IsIncumbent, AdvancedElsewhere: string(a.Elsewhere),
		})
	}
	return out
}
