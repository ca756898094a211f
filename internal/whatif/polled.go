package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// predictPolled is Predict for a polled group. It widens the prediction to cover what the coordinator does not report.
func (p *Plan) predictPolled(g Group) (*Prediction, bool) {
	withoutHash := *g.Group
	withoutHash.Hash, g.Group = nil, &withoutHash
	out, concerned := p.predictKnown(g)
	if !concerned {
		return nil, false
	}
	if out.Moves != nil {
		out.Moves.Exact, out.Moves.List = false, nil // the assignors depend on orders that only the log reveals
	}
	if other, why := p.ignoringRacks(g); why != "" && out.Min > 0 {
		if least, concerned := p.predictKnown(other); !concerned || least.Min == 0 {
			out.Bump, out.Min, out.Why = IfHeartbeatFallsInside, 0, add(out.Why, why)
		} else {
			out.Min = min(out.Min, least.Min)
		}
	}
	if out.Bump == Certain {
		out.Bump = Likely
	}
	return out, true
}

// ignoringRacks returns a variant of polled group g that does not react to replica racks, and the reason why g may be
// that variant. The reason is empty if it cannot be.
func (p *Plan) ignoringRacks(g Group) (_ Group, why string) {
	if g.Type == groups.Consumer {
		for broker := range p.Start().Cluster().Brokers() {
			if supported(broker) < supports41 {
				g.Answer = topichash.Answer{Verdict: topichash.None}
				return g, wording.PlanReleaseUnknown
			}
		}
	}
	if !g.WatchesRacks() || !slices.ContainsFunc(g.Members, func(m *groups.Member) bool { return m.RackID == "" }) {
		return g, ""
	}
	leaderless := *g.Group
	leaderless.Polled, g.Group = false, &leaderless
	return g, wording.PlanLeaderUnknown
}

// lacksCoordinator reports whether the group has no coordinator in the given image of the plan. If __consumer_offsets is
// not visible, a polled group is assumed to keep one.
func (w *walk) lacksCoordinator(image int) bool {
	m := w.p.images[image]
	_, visible := m.Topics().ByName(kafka.OffsetsTopic)
	return groups.Coordinator(m, w.g.Partition) == kafka.NoNode && (visible || !w.g.Polled)
}
