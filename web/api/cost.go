package api

import (
	"slices"

	"github.com/kraftside/kraftside/rebalance"
)

// Unread sums up the times in which nobody read partitions, or ran tasks.
type Unread struct {
	// Partitions counts each one once. Tasks says that they are tasks.
	Partitions int  `json:"partitions"`
	Tasks      bool `json:"tasks,omitempty"`
	// LongestMs is the most that the pauses of one partition add up to, AtMostMs the same if each began as
	// early as it may have, and TotalMs the sum over all partitions.
	LongestMs int64 `json:"longestMs"`
	AtMostMs  int64 `json:"atMostMs"`
	TotalMs   int64 `json:"totalMs"`
}

func newUnread(c rebalance.Cost, of *rebalance.Rebalance) Unread {
	return Unread{Partitions: c.Partitions, Tasks: of.OfTasks(), LongestMs: c.Longest, AtMostMs: c.AtMost, TotalMs: c.Total}
}

// Cost is that of the pauses that ended in a rebalance, or in an episode.
type Cost struct {
	Unread
	// Assigned is how many partitions the group had to read.
	Assigned int `json:"assigned"`
	// BeganEarlier says that the longest pause began with a member that went in an earlier rebalance.
	BeganEarlier bool `json:"beganEarlier,omitempty"`
	// Recovery is left out if no message was written meanwhile, or no sidecar saw that.
	Recovery *Recovery `json:"recovery,omitempty"`
}

// Recovery is what pauses did to the lag.
type Recovery struct {
	// State is catchingUp, caughtUp, or unwatched: it had not caught up when it was last seen.
	State string `json:"state"`
	// Messages were written to the partitions while nobody read them.
	Messages int64 `json:"messages"`
	// At is when it was caught up or last seen, and AfterMs how long that is after the end of the
	// last pause. Both are null while it is catching up.
	At      *Time  `json:"at"`
	AfterMs *int64 `json:"afterMs"`
}

// Pause is a time in which nobody read some partitions, or ran some tasks.
type Pause struct {
	Partitions Assignment `json:"partitions"`
	// Reason is revoked, rejoined, left, sessionTimeout or pollTimeout. The last three have a member.
	Reason   string  `json:"reason"`
	MemberID *string `json:"memberId"`
	// From is when it most likely began, Earliest when it may have. Until is null if it did not end in
	// this rebalance.
	From     Time  `json:"from"`
	Earliest Time  `json:"earliest"`
	Until    *Time `json:"until"`
}

func (n names) pauses(r *rebalance.Rebalance) (list []Pause) {
	for _, p := range append(rebalance.PausesOf(r), r.Unended()...) {
		list = append(list, Pause{
			Partitions: n.assignment(p.Partitions), Reason: string(p.Reason), MemberID: text(p.Member),
			From: Time(p.From), Earliest: Time(p.Earliest), Until: timeOf(p.Until),
		})
	}
	return list
}

// newCost is that of some rebalances, oldest first; nil if it is not known.
func newCost(list ...*rebalance.Rebalance) *Cost {
	if slices.ContainsFunc(list, func(r *rebalance.Rebalance) bool { return !r.PausesKnown || r.Type != list[0].Type }) {
		return nil
	}
	pauses := rebalance.PausesOf(list...)
	sum := rebalance.CostOf(pauses)
	c := &Cost{Unread: newUnread(sum, list[0]), Assigned: sum.Partitions, Recovery: newRecovery(list, sum.Until)}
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

func assigned(r *rebalance.Rebalance) (n int) {
	for i := range r.Members {
		for _, t := range r.Members[i].After {
			n += len(t.Partitions)
		}
	}
	return n
}

// newRecovery has the state of the last rebalance that has not caught up, if there is one.
func newRecovery(list []*rebalance.Rebalance, resumed int64) *Recovery {
	sum := rebalance.Recovery{State: rebalance.CaughtUp, At: resumed}
	for _, r := range list {
		if one := r.Recovery; one != nil {
			sum.Messages, sum.At = sum.Messages+one.Messages, max(sum.At, one.At)
			if one.State != rebalance.CaughtUp {
				sum.State = one.State
			}
		}
	}
	if sum.Messages == 0 {
		return nil
	}
	out := &Recovery{State: string(sum.State), Messages: sum.Messages}
	if sum.State != rebalance.CatchingUp {
		out.At, out.AfterMs = timeOf(sum.At), duration(resumed, sum.At)
	}
	return out
}

// knows orders what sidecars say of one cost: only one of them may have watched the lag.
func (c *Cost) knows() int {
	switch {
	case c == nil:
		return 0
	case c.Recovery == nil:
		return 1
	}
	states := []rebalance.RecoveryState{rebalance.Unwatched, rebalance.CatchingUp, rebalance.CaughtUp}
	return 2 + slices.Index(states, rebalance.RecoveryState(c.Recovery.State))
}
