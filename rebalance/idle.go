package rebalance

import "slices"

// A batch job or a consumer that scales to zero is empty on purpose, so the time until it returns is not the cost of a
// rebalance. These durations, in milliseconds, separate such a group from one whose members all restart.
const (
	longestRestart = 2 * 60_000 // the same as for the rebalances of one deployment
	longestJob     = 10 * 60_000
	shortestRest   = 30_000
)

// emptyFor returns how long the group had been empty when the next rebalance started, or 0 if r left it with members.
func (r *Rebalance) emptyFor(next *Rebalance) int64 {
	if slices.ContainsFunc(r.Members, func(m Member) bool { return !m.Left }) {
		return 0
	}
	return next.StartedAt - r.StartedAt
}

// dropRest removes the pauses that t.rebalances[i] inherited, if the group is a short job that left cleanly and then
// rested. A service that is redeployed has run for longer, and one that crashes times out. Timeouts are known only once
// the causes of the earlier rebalances are final, so dropRest must not run before that.
func (t *track) dropRest(i int) {
	if i == 0 {
		return
	}
	last := t.rebalances[i-1]
	if last.emptyFor(t.rebalances[i]) <= shortestRest {
		return
	}
	timedOut := slices.ContainsFunc(last.Pauses, func(p Pause) bool { return p.Until == 0 && p.Timeout > 0 })
	ranBriefly := slices.ContainsFunc(t.rebalances[:i], func(r *Rebalance) bool {
		return last.StartedAt-r.StartedAt <= longestJob && r.startsGroup()
	})
	if timedOut || !ranBriefly {
		return
	}
	isOwn := func(p *Pause) bool { return p.Epoch > last.Epoch }
	for ; i < len(t.rebalances) && t.rebalances[i].Epoch > last.Epoch; i++ {
		if own := only(t.rebalances[i].Pauses, isOwn); len(own) < len(t.rebalances[i].Pauses) {
			t.edit(t.rebalances[i]).Pauses = own
		}
	}
}
