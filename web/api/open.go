package api

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// OpenRebalance summarizes a rebalance in progress.
type OpenRebalance struct {
	// ID is the rebalance ID.
	ID string `json:"id"`
	// Group is the group ID.
	Group string `json:"group"`
	// Type is the group type.
	Type string `json:"type"`
	// Epoch is the group epoch that the rebalance started, or the generation of a classic group.
	Epoch int32 `json:"epoch"`
	// StartedAt is when the rebalance started.
	StartedAt Time `json:"startedAt"`
	// Cause is the summary of the primary cause, or null until it is known.
	Cause *string `json:"cause"`
	// Members is the number of members that must reach their target assignment.
	Members int `json:"members"`
	// Done is the number of members that have reached it.
	Done int `json:"done"`
	// WaitedFor lists the members that block other members or, if there are none, the members that have not reached the
	// epoch yet. It is empty until there is a target assignment.
	WaitedFor []WaitedFor `json:"waitedFor"`
}

// WaitedFor is a member that keeps a rebalance from completing.
type WaitedFor struct {
	// MemberID is the member ID.
	MemberID string `json:"memberId"`
	// ClientHost is the address that the member connected from, as Kafka records it, such as /10.2.3.4.
	ClientHost string `json:"clientHost"`
	// Partitions lists the partitions that the member has yet to revoke. It is null if no other member is waiting for
	// this member.
	Partitions *Assignment `json:"partitions"`
}

// maxOpen and maxWaitedFor limit the open rebalances in a status response, and the members listed for each.
const (
	maxOpen      = 50
	maxWaitedFor = 20
)

// NewOpenRebalances returns up to 50 open rebalances of the groups that v is responsible for, oldest first.
func NewOpenRebalances(v *pipeline.View) []OpenRebalance {
	var open []*rebalance.Rebalance
	for r := range v.NewestRebalances() {
		if isResponsible(v, r) && r.Open() {
			open = append(open, r)
		}
	}
	sorting.Func(open, func(a, b *rebalance.Rebalance) int {
		return cmp.Or(cmp.Compare(a.StartedAt, b.StartedAt), cmp.Compare(a.Group, b.Group))
	})
	list := []OpenRebalance{}
	for _, r := range open[:min(len(open), maxOpen)] {
		list = append(list, newOpenRebalance(v, r))
	}
	return list
}

// newOpenRebalance summarizes r and inverts its wait relation. A rebalance records which members each member waits for,
// but an operator wants to know which few members block the rest, and on which hosts they run.
func newOpenRebalance(v *pipeline.View, r *rebalance.Rebalance) OpenRebalance {
	o := OpenRebalance{
		ID: r.ID.String(), Group: r.Group, Type: r.Type.String(), Epoch: r.Epoch, StartedAt: Time(r.StartedAt),
		WaitedFor: []WaitedFor{},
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
		w := WaitedFor{MemberID: id, Partitions: &Assignment{}}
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
			o.WaitedFor = append(o.WaitedFor, WaitedFor{MemberID: id})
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

// JoinOpen merges the open rebalances of several instances, oldest first.
func JoinOpen(lists ...[]OpenRebalance) []OpenRebalance {
	out := slices.Concat(lists...)
	sorting.Func(out, func(a, b OpenRebalance) int {
		return cmp.Or(cmp.Compare(a.StartedAt, b.StartedAt), cmp.Compare(a.Group, b.Group), cmp.Compare(a.ID, b.ID))
	})
	out = slices.CompactFunc(out, func(a, b OpenRebalance) bool { return a.ID == b.ID })
	return list(out[:min(len(out), maxOpen)])
}
