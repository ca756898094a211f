package convert

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// maxWaitedFor limits the members that are listed for an open rebalance.
const maxWaitedFor = 20

// OpenRebalances returns up to 50 open rebalances of the groups that v is responsible for, oldest first.
func OpenRebalances(v *pipeline.View) []api.OpenRebalance {
	var open []*rebalance.Rebalance
	for r := range v.NewestRebalances() {
		if isResponsible(v, r) && r.Open() {
			open = append(open, r)
		}
	}
	sorting.Func(open, func(a, b *rebalance.Rebalance) int {
		return cmp.Or(cmp.Compare(a.StartedAt, b.StartedAt), cmp.Compare(a.Group, b.Group))
	})
	list := []api.OpenRebalance{}
	for _, r := range open[:min(len(open), merge.MaxOpen)] {
		list = append(list, newOpenRebalance(v, r))
	}
	return list
}

// newOpenRebalance summarizes r and inverts its wait relation. A rebalance records which members each member waits for,
// but an operator wants to know which few members block the rest, and on which hosts they run.
func newOpenRebalance(v *pipeline.View, r *rebalance.Rebalance) api.OpenRebalance {
	o := api.OpenRebalance{
		ID: r.ID.String(), Group: r.Group, Type: r.Type.String(), Epoch: r.Epoch, StartedAt: api.Time(r.StartedAt),
		WaitedFor: []api.WaitedFor{},
	}
	if r.Settled && len(r.Causes) > 0 {
		o.Cause = &r.Causes[0].Summary
	}
	holders := make(map[string][]rebalance.Wait)
	var late []string
	for i := range r.Members {
		m := &r.Members[i]
		switch {
		case m.Left:
			continue
		case m.ReconciledAt > 0:
			o.Done++
		default:
			late = append(late, m.MemberID)
			for _, w := range m.WaitedFor {
				holders[w.MemberID] = append(holders[w.MemberID], w)
			}
		}
		o.Members++
	}
	n := names{topics: v.Image.Topics()}
	for _, id := range slices.Sorted(maps.Keys(holders)) {
		w := api.WaitedFor{MemberID: id, Partitions: &api.Assignment{}}
		for _, wait := range holders[id] {
			for topic, partitions := range n.assignment(wait.Partitions) {
				(*w.Partitions)[topic] = append((*w.Partitions)[topic], partitions...)
			}
		}
		o.WaitedFor = append(o.WaitedFor, w)
	}
	if len(holders) == 0 && r.TargetAt > 0 {
		// No member has partitions to revoke. These members just have not sent a heartbeat yet.
		for _, id := range late {
			o.WaitedFor = append(o.WaitedFor, api.WaitedFor{MemberID: id})
		}
	}
	o.WaitedFor = o.WaitedFor[:min(len(o.WaitedFor), maxWaitedFor)]
	for i := range o.WaitedFor {
		o.WaitedFor[i].ClientHost = hostOf(r, o.WaitedFor[i].MemberID)
	}
	return o
}

func hostOf(r *rebalance.Rebalance, member string) string {
	for i := range r.Members {
		if r.Members[i].MemberID == member {
			return r.Members[i].ClientHost
		}
	}
	return ""
}
