package api

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// GroupPoll describes the last poll of a group, for an instance that polls the coordinators instead of reading
// __consumer_offsets, or because the group has a record from a newer Kafka version.
type GroupPoll struct {
	// From is when the last complete poll started, or null if there has been none since the instance started.
	From *Time `json:"from"`
	// Until is when that poll ended, or null.
	Until *Time `json:"until"`
	// MembersProblem is why the group could not be described. Its state is then Unknown, and its members are either the
	// last known members or empty.
	MembersProblem string `json:"membersProblem,omitempty"`
	// OffsetsProblem is why the group's committed offsets could not be fetched.
	OffsetsProblem string `json:"offsetsProblem,omitempty"`
}

// newGroupPoll returns nil unless g is polled.
func newGroupPoll(v *pipeline.View, g *pipeline.Group) *GroupPoll {
	if !g.Polled {
		return nil
	}
	out := &GroupPoll{MembersProblem: g.MembersProblem(), OffsetsProblem: g.OffsetsProblem()}
	out.From, out.Until = timeOf(g.StandIn.MembersAt), timeOf(g.StandIn.Until)
	if p, _ := v.Partition(g.Partition); p.Polled != nil {
		out.From, out.Until = timeOf(p.Polled.From), timeOf(p.Polled.Until)
	}
	return out
}

// markPolled marks the description of a polled group, and removes the values that no broker reported.
func (g *Group) markPolled(v *pipeline.View, of *pipeline.Group) {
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

// markPolled marks a polled rebalance, and removes its durations, which would only measure the poll interval.
func (r *Rebalance) markPolled(of *rebalance.Rebalance) {
	if of.Polled == nil {
		return
	}
	r.Polled, r.PolledEpochs = &Polled{Time(of.Polled.From), Time(of.StartedAt)}, of.Polled.Epochs
	r.DurationMs, r.ReplacedLog = nil, false
	for i := range r.Members {
		r.Members[i].DurationMs = nil
	}
}
