package convert

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// newGroupPoll returns nil unless g is polled.
func newGroupPoll(v *pipeline.View, g *pipeline.Group) *api.GroupPoll {
	if !g.Polled {
		return nil
	}
	out := &api.GroupPoll{MembersProblem: g.MembersProblem(), OffsetsProblem: g.OffsetsProblem()}
	out.From, out.Until = api.TimeOf(g.StandIn.MembersAt), api.TimeOf(g.StandIn.Until)
	if p, _ := v.Partition(g.Partition); p.Polled != nil {
		out.From, out.Until = api.TimeOf(p.Polled.From), api.TimeOf(p.Polled.Until)
	}
	return out
}

// markPolledGroup marks the description of a polled group, and removes the values that no broker reported.
func markPolledGroup(g *api.Group, v *pipeline.View, of *pipeline.Group) {
	if g.Polled = newGroupPoll(v, of); g.Polled == nil {
		return
	}
	if _, visible := v.Image.Topics().ByName(kafka.OffsetsTopic); !visible {
		g.OffsetsPartition = -1
	}
	if g.Classic != nil {
		g.Classic.GenerationAt = nil
	}
	for i := range g.Members {
		if g.Members[i].State = nil; of.Type == groups.Share {
			g.Members[i].Target = nil
		}
	}
}

// markPolledRebalance marks a polled rebalance, and removes its durations, which would only measure the poll interval.
func markPolledRebalance(r *api.Rebalance, of *rebalance.Rebalance) {
	if of.Polled == nil {
		return
	}
	r.Polled, r.PolledEpochs = &api.Polled{From: api.Time(of.Polled.From), Until: api.Time(of.StartedAt)}, of.Polled.Epochs
	r.DurationMs, r.ReplacedLog = nil, false
	for i := range r.Members {
		r.Members[i].DurationMs = nil
	}
}
