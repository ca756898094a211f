package rebalance

import "github.com/kraftside/kraftside/groups"

// Cost sums up pauses that have ended. Times are in milliseconds.
type Cost struct {
	// Partitions is how many were not read, each counted once.
	Partitions int
	// Longest is the most that the pauses of one partition add up to, and AtMost the same if each
	// began as early as it may have.
	Longest, AtMost int64
	// Total is the sum over all partitions.
	Total int64
	// Until is when the last one ended, since 1970.
	Until int64
}

// CostOf sums up those of the pauses that have ended.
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

// PausesOf are the pauses that ended in some rebalances, with what SeenAt adds to the records: a
// member that has not committed since its group began to rebalance has not read since.
func PausesOf(list ...*Rebalance) (ended []Pause) {
	for _, r := range list {
		for _, p := range r.Pauses {
			if r.SeenAt > 0 {
				p.From = min(p.From, max(p.Earliest, r.SeenAt))
			}
			if p.Until > 0 {
				ended = append(ended, p)
			}
		}
	}
	return ended
}

// Unended are the pauses that go on, or that went on when the rebalance was over.
func (r *Rebalance) Unended() []Pause {
	return only(r.Pauses, func(p *Pause) bool { return p.Until == 0 })
}

// OfTasks reports whether its members have tasks in the place of partitions.
func (r *Rebalance) OfTasks() bool { return r.Type == groups.Streams || r.ProtocolType == "connect" }
