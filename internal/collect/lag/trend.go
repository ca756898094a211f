package lag

import "math"

const (
	// rateWindow is the approximate period over which rates are averaged.
	rateWindow = 2 * minute
	// sameRate is the maximum relative difference at which two rates count as equal.
	sameRate = 0.05
)

// pace tracks the rate and timing of a group's commits in one partition. Rates are measured from commit to commit,
// because every group looks stalled between commits.
type pace struct {
	movedAt int64 // when the committed offset last changed
	// delays holds how long a message waited for each of the last three commits, in milliseconds.
	delays [3]int32
	// The rate is measured from older, which newer replaces every half window. Zero values mean no commit yet.
	older, newer mark
}

// advance records commit c, which advanced the group's offset. delay is how long the oldest message waited for the
// commit, in milliseconds. If paused is true, the rate measurement restarts, because the rate before a pause does not
// predict the rate after it.
func (p *pace) advance(c mark, delay int64, paused bool) {
	p.movedAt, p.delays = c.at, [3]int32{int32(min(delay, math.MaxInt32)), p.delays[0], p.delays[1]}
	switch {
	case paused || p.older.at == 0:
		p.older, p.newer = c, c
	case c.at-p.newer.at >= rateWindow/2:
		p.older, p.newer = p.newer, c
	}
}

// usualDelay estimates the commit interval, in milliseconds, as the median of the last three commit delays. A single
// long delay indicates an outage, and a single short delay an extra commit, such as the commit before a rebalance.
func (p *pace) usualDelay() int64 {
	a, b, c := p.delays[0], p.delays[1], p.delays[2]
	return int64(max(min(a, b), min(max(a, b), c)))
}

// overdueAfter returns how long a message may stay uncommitted, in milliseconds, before the commit is overdue. One
// commit may fail, as during a coordinator move, without the next being overdue.
func (p *pace) overdueAfter() int64 { return max(2*tolerance, 2*p.usualDelay()+tolerance) }

// rebalanceGrace returns the extra time, in milliseconds, that a group gets to commit a message that has been waiting
// since the given time. Some clients restart their commit timer whenever they rejoin, so the time before the last
// rebalance does not count. The grace period is capped, so that a rebalance storm cannot hide a stall.
func (r *readState) rebalanceGrace(g *group, since int64) int64 {
	if r.state == Stalled { // only a commit ends a stall
		return 0
	}
	return max(0, min(g.rebalancedAt-since, 2*r.usualDelay()))
}

func (p *pace) hasRate() bool { return p.older.at > 0 && p.movedAt > p.older.at }

// readRate returns the number of offsets that the group commits per second.
func (r *readState) readRate(now int64) float64 {
	if !r.hasRate() || r.state == Stalled || now-r.movedAt > max(rateWindow, r.overdueAfter()) {
		return 0
	}
	return perSecond(r.committed-r.older.offset, r.movedAt-r.older.at)
}

// classify determines the group's State in this partition.
func (r *readState) classify(g *group) State {
	switch {
	case r.loss.count() > 0 && r.overtaken():
		return Stalled
	case !r.hasBacklog() && r.log.isOutdated(g):
		return Unknown // any number of messages may have arrived
	case !r.hasBacklog():
		return KeepsUp
	}
	at, _ := r.written()
	since := max(r.movedAt, at.likely)
	waited := g.commitsAsOf() - since
	switch {
	case waited > r.overdueAfter()+r.rebalanceGrace(g, since) || g.empty && waited > tolerance:
		return Stalled
	case r.movedAt-at.likely <= tolerance && at.earliest > 0:
		return KeepsUp
	}
	return trend(r.readRate(g.at), r.log.rate)
}

// trend returns the State of a backlog that is consumed and produced at the given rates. A read rate of 0 means that it
// is not known yet.
func trend(read, write float64) State {
	switch {
	case read > write*(1+sameRate):
		return CatchingUp
	case read > 0 && read < write*(1-sameRate):
		return FallingBehind
	}
	return Behind
}

// ReviseStarved takes the partitions of one member, and returns those that are stalled only because the member is working
// through a backlog in another partition. Clients process everything that they have fetched from one partition before
// the next, which takes a slow consumer minutes. Such a member is not stalled, so ReviseStarved sets the State of all its
// backlogged partitions from their combined rates.
func ReviseStarved(owned []*PartitionLag) (starved []Partition) {
	var read, write float64
	advances := false
	for _, p := range owned {
		if p.State > KeepsUp {
			read, write, advances = read+p.ReadRate, write+p.WriteRate, advances || p.State != Stalled
		}
		if p.State == Stalled {
			starved = append(starved, p.Partition)
		}
	}
	if starved == nil || !advances {
		return nil
	}
	for _, p := range owned {
		if p.State == Stalled {
			p.AgeAtCommit = p.Age.Likely
		}
		if p.State > KeepsUp {
			p.State = trend(read, write)
		}
	}
	return starved
}

// catchUpIn estimates the time, in milliseconds, until the group catches up. It starts from the lag at the last commit,
// because the group has continued to consume since then.
func (r *readState) catchUpIn(now int64) int64 {
	gain := r.readRate(now) - r.log.rate
	if r.state != CatchingUp || gain <= 0 {
		return None
	}
	behind := r.log.ends.endAt(r.movedAt) - r.committed
	return max(0, int64(float64(behind)/gain*second)-(now-r.movedAt))
}
