package lag

const (
	// rateWindow is of how long a time rates are, about.
	rateWindow = 2 * minute
	// sameRate is by which part two rates differ at most that count as equal.
	sameRate = 0.05
)

// pace is how a group commits in a partition. Rates are taken from one commit to another: between
// two of them any group seems to stand.
type pace struct {
	movedAt int64 // when the committed offset last changed
	// delays are for how long a message waited for each of the last two commits.
	delays [2]int64
	// The rate is that since older. newer takes its place after half a window. Zero is none.
	older, newer mark
}

// advance notes a commit that a message has waited for. How fast a group read before it stood says
// nothing of how fast it reads now.
func (p *pace) advance(c mark, delay int64, stood bool) {
	p.movedAt, p.delays = c.at, [2]int64{delay, p.delays[0]}
	switch {
	case stood || p.older.at == 0:
		p.older, p.newer = c, c
	case c.at-p.newer.at >= rateWindow/2:
		p.older, p.newer = p.newer, c
	}
}

// patience is after how long a commit is late. One long delay is an outage, and two are a habit.
func (p *pace) patience() int64 { return 2 * max(tolerance, min(p.delays[0], p.delays[1])) }

func (p *pace) hasRate() bool { return p.older.at > 0 && p.movedAt > p.older.at }

// readRate is how many offsets a second the group commits.
func (r *reading) readRate(now int64) float64 {
	if !r.hasRate() || r.state == Stalled || now-r.movedAt > max(rateWindow, r.patience()) {
		return 0
	}
	return perSecond(r.committed-r.older.offset, r.movedAt-r.older.at)
}

// judge tells the state.
func (r *reading) judge(g *group) State {
	switch {
	case r.loss.count() > 0 && r.overtaken():
		return Stalled
	case !r.waits(g) && r.log.ends.last().at < g.outdated:
		return Unknown // any number of messages may have come
	case !r.waits(g):
		return KeepsUp
	}
	at, _ := r.written()
	waited := g.at - max(r.movedAt, at.likely)
	switch {
	case waited > r.patience() || g.empty && waited > tolerance:
		return Stalled
	case r.movedAt-at.likely <= tolerance && at.earliest > 0:
		return KeepsUp
	}
	return r.trend(g.at)
}

// trend is the state of a group that is behind and commits.
func (r *reading) trend(now int64) State {
	switch read, write := r.readRate(now), r.log.rate; {
	case read > write*(1+sameRate):
		return CatchingUp
	case read > 0 && read < write*(1-sameRate):
		return FallingBehind
	}
	return Behind
}

// catchUpIn goes by the lag at the last commit: the group has read on since.
func (r *reading) catchUpIn(now int64) int64 {
	gain := r.readRate(now) - r.log.rate
	if r.state != CatchingUp || gain <= 0 {
		return None
	}
	behind := r.log.ends.endAt(r.movedAt) - r.committed
	return max(0, int64(float64(behind)/gain*second)-(now-r.movedAt))
}
