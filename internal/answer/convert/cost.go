package convert

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

func newUnread(c rebalance.Cost, of *rebalance.Rebalance) api.Unread {
	return api.Unread{
		Partitions: c.Partitions, Tasks: of.OfTasks(), LongestMs: c.Longest, AtMostMs: c.AtMost, TotalMs: c.Total,
	}
}

func (n names) pauses(r *rebalance.Rebalance) (list []api.Pause) {
	for _, p := range append(rebalance.PausesOf(r), r.Unended()...) {
		list = append(list, api.Pause{
			Partitions: n.assignment(p.Partitions), Reason: string(p.Reason), MemberID: api.OrNull(p.Member),
			From: api.Time(p.From), Earliest: api.Time(p.Earliest), Until: api.TimeOf(p.Until),
		})
	}
	return list
}

// newCost returns the combined cost of rebalances, which must be ordered oldest first, or nil if it is unknown.
func newCost(list ...*rebalance.Rebalance) *api.Cost {
	if slices.ContainsFunc(list, func(r *rebalance.Rebalance) bool { return !r.PausesKnown || r.Type != list[0].Type }) {
		return nil
	}
	pauses := rebalance.PausesOf(list...)
	sum := rebalance.CostOf(pauses)
	c := &api.Cost{Unread: newUnread(sum, list[0]), Assigned: sum.Partitions, Recovery: newRecovery(list, sum.Until)}
	for _, r := range list {
		c.Assigned = max(c.Assigned, assigned(r))
	}
	var longest int64
	for _, p := range pauses {
		if p.Until-p.From > longest {
			longest, c.BeganEarlier = p.Until-p.From, p.Epoch < list[0].Epoch && p.Member != ""
		}
	}
	return c
}

// addOffsetEvents adds the rewinds and skips that followed rebalance r. It does nothing if c is nil.
func addOffsetEvents(c *api.Cost, v *pipeline.View, r *rebalance.Rebalance) {
	for _, e := range v.OffsetEvents(r.ID.Partition)[r.Group] {
		switch charged := chargedRebalance(v.Rebalances(r.Group), &e); {
		case c == nil || charged == nil || charged.ID != r.ID:
		case e.Kind == groups.OffsetsRewound:
			c.RereadMessages += e.Reread()
		default:
			c.SkippedMessages += e.Distance
		}
	}
}

func assigned(r *rebalance.Rebalance) (n int) {
	for i := range r.Members {
		for _, t := range r.Members[i].After {
			n += len(t.Partitions)
		}
	}
	return n
}

// newRecovery sums the recoveries in list. The state comes from the last rebalance that has not caught up, if any.
func newRecovery(list []*rebalance.Rebalance, resumed int64) *api.Recovery {
	sum := rebalance.Recovery{State: rebalance.CaughtUp, At: resumed}
	for _, r := range list {
		if one := r.Recovery; one != nil {
			sum.Messages, sum.At = sum.Messages+one.Messages, max(sum.At, one.At)
			sum.MinMessages += one.MinMessages
			if one.State != rebalance.CaughtUp {
				sum.State = one.State
			}
		}
	}
	if sum.Messages == 0 {
		return nil
	}
	out := &api.Recovery{State: string(sum.State), Messages: sum.Messages, MinMessages: sum.MinMessages}
	if sum.State != rebalance.CatchingUp {
		out.At, out.AfterMs = api.TimeOf(sum.At), duration(resumed, sum.At)
	}
	return out
}
