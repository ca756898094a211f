package lag

import (
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/pipeline"
)

// advance is a commit that raised a partition's offset since the previous round.
type advance struct {
	baseline.Commit
	isFirst bool // the Tracker has seen no earlier change of the offset
}

// describeAdvance describes commit c, which the round at lastRound had not seen. It must be called before the commit is applied
// to r.
func (r *readState) describeAdvance(c mark, lastRound int64) advance {
	a := advance{baseline.Commit{Topic: r.log.Topic, Previous: r.movedAt, At: c.at, KeptUp: true}, r.older.at == 0}
	ends := r.log.ends
	if len(ends) == 0 {
		return a
	}
	if r.first >= r.end { // the message arrived after the previous round's sample
		a.Written = ends[max(0, len(ends)-2)].at
		if r.first >= ends.last().end {
			a.Written = ends.last().at
		}
	} else if at, _ := r.written(); at.earliest > 0 {
		a.Written = at.likely
	}
	if a.Written > 0 { // the coordinator's clock may be behind, which must not shorten the wait
		a.Written -= max(0, lastRound-c.at)
	}
	// A consumer that commits after each batch is one interval behind when it commits.
	if c.offset < ends.last().end {
		a.KeptUp = c.at-ends.when(c.offset).likely <= (c.at-r.movedAt)*5/4+tolerance
	}
	return a
}

// teach passes the commits and the time lag of the round that followed the one at since to a group's baseline.
func (t *Tracker) teach(g *group, v *pipeline.View, of *pipeline.Group, since int64) {
	advances, stall := t.advances, g.longestStall()
	if t.advances = t.advances[:0]; len(advances) == 0 && stall == 0 || v.Baselines == nil || !t.isCurrent(of) {
		return
	}
	lag, isKnown := g.lagAtCommit()
	isKnown = isKnown && len(advances) > 0
	hasSlowed := isKnown && g.followRate(lag)
	v.Baselines.Update(of.ID, of.Partition, func(p *baseline.Profile) {
		for i := range advances {
			a, completeSince := &advances[i], t.offsetsPartitionOf(of).completeSince
			isUndated := a.isFirst && (of.Polled || g.readStates[0].share != nil) // no record dates the previous offset
			if isUndated || g.followsGap(since) {
				completeSince = max(completeSince, a.Previous)
			}
			a.MayHaveJoined = of.Polled && g.empty
			p.Commit(a.Commit, completeSince)
		}
		if isKnown {
			p.SetTimeLag(g.at, lag)
		}
		if p.SetStall(g.at, stall); hasSlowed {
			p.SetSlowed()
		}
	})
}

// followRate remembers the rate at which the group keeps up, given its time lag. It reports whether the group is falling behind at
// a much lower rate.
func (g *group) followRate(lag int64) (hasSlowed bool) {
	var read, write float64
	for i := range g.readStates {
		r := &g.readStates[i]
		read, write = read+r.readRate(g.at), write+r.log.rate
	}
	if lag <= tolerance {
		g.keptUpRate = read
	}
	return trend(read, write) == FallingBehind && read < g.keptUpRate*2/3
}

// longestStall returns the longest time for which a running group has left a message in a stalled partition, or 0.
func (g *group) longestStall() (longest int64) {
	for i := 0; i < len(g.readStates) && g.members > 0; i++ {
		if r := &g.readStates[i]; r.state == Stalled && g.subscribes(r.log.Topic) {
			at, _ := r.written()
			longest = max(longest, g.commitsAsOf()-max(r.movedAt, at.likely))
		}
	}
	return longest
}

// lagAtCommit returns the highest time lag that any partition had at its last commit.
func (g *group) lagAtCommit() (lag int64, isKnown bool) {
	for i := range g.readStates {
		if r := &g.readStates[i]; r.state != Unknown && r.hasBacklog() && g.subscribes(r.log.Topic) {
			at, _ := r.written()
			if at.earliest == 0 {
				return 0, false
			}
			lag = max(lag, r.movedAt-at.likely)
		}
	}
	return lag, true
}
