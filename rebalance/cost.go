package rebalance

import "github.com/kraftside/kraftside/groups"

// Cost summarizes the consumption pauses that have ended. Times are in milliseconds.
type Cost struct {
	// Partitions is the number of distinct partitions that were paused.
	Partitions int
	// Longest is the largest total pause time of a single partition. AtMost is its upper bound, which assumes that
	// every pause began at its earliest possible time.
	Longest, AtMost int64
	// Total is the pause time summed over all partitions.
	Total int64
	// Until is the end of the last pause, in Unix milliseconds.
	Until int64
}

// CostOf summarizes the given pauses, ignoring any that have not ended.
func CostOf(pauses []Pause) (c Cost) {
	type sum struct{ likely, most int64 }
	sums := make(map[slot]sum)
	for i := range pauses {
		p := &pauses[i]
		if p.Until == 0 {
			continue
		}
		c.Until = max(c.Until, p.Until)
		for s := range slots(p.Partitions) {
			n := sum{sums[s].likely + p.Until - p.From, sums[s].most + p.Until - p.Earliest}
			sums[s] = n
			c.Longest, c.AtMost, c.Total = max(c.Longest, n.likely), max(c.AtMost, n.most), c.Total+p.Until-p.From
		}
	}
	c.Partitions = len(sums)
	return c
}

// PausesOf returns the pauses that ended during the given rebalances. It uses Rebalance.SeenAt to refine their start
// times: a member that has not committed since its group started rebalancing is assumed not to have consumed since
// then.
func PausesOf(list ...*Rebalance) (ended []Pause) {
	for _, r := range list {
		for _, p := range r.Pauses {
			if p.dropDoubtfulTimeout(); r.SeenAt > 0 {
				p.From = min(p.From, max(p.Earliest, r.SeenAt))
			}
			if p.Until > 0 {
				ended = append(ended, p)
			}
		}
	}
	return ended
}

// Unended returns the consumption pauses that are ongoing, or that were still ongoing when the rebalance ended.
func (r *Rebalance) Unended() []Pause {
	list := only(r.Pauses, func(p *Pause) bool { return p.Until == 0 })
	for i := range list {
		list[i].dropDoubtfulTimeout()
	}
	return list
}

// dropDoubtfulTimeout reduces a pause with a doubtful timeout to the part that the records prove.
func (p *Pause) dropDoubtfulTimeout() {
	if p.hasDoubtfulTimeout() {
		p.Reason, p.Timeout, p.From, p.RemovedAt = PauseLeft, 0, p.RemovedAt, 0
	}
}

// OfTasks reports whether the group's members are assigned tasks rather than partitions.
func (r *Rebalance) OfTasks() bool { return r.Type == groups.Streams || r.ProtocolType == "connect" }
