package convert

import (
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// QuorumOf returns the state of the controller quorum in v.
func QuorumOf(v *pipeline.View) health.Quorum { return cluster.QuorumOf(v) }

// newQuorum converts q to its API form. It returns nil if the voters are unknown.
func newQuorum(q health.Quorum) *api.Quorum {
	if len(q.Voters) == 0 {
		return nil
	}
	out := &api.Quorum{Majority: q.Majority(), Inferred: q.Inferred}
	for _, v := range q.Voters {
		voter := api.Voter{Node: v.ID, Combined: v.Combined, State: string(v.State)}
		if r := v.Replication; r != nil && r.Lag >= 0 && r.SinceFetch >= 0 {
			voter.Lag, voter.SinceFetchMs = new(r.Lag), new(r.SinceFetch.Milliseconds())
		}
		out.Voters = append(out.Voters, voter)
		if _, unknown := q.Needs(v.ID); unknown {
			out.RestartUnknown = append(out.RestartUnknown, v.ID)
		}
	}
	return out
}
