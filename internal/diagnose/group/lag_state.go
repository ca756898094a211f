package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/steady"
	"github.com/kraftside/kraftside/pipeline"
	"iter"
	"slices"
)

// Lag returns the lag of group g with the states that its findings are based on, or nil if it has none. It includes the
// partitions that no member owns.
func (c *Checker) Lag(g *pipeline.Group) *lag.Group {
	l := c.shared.Tracker.Group(g.ID)
	if l != nil && mayBeRevised(l) {
		c.revise(g, l)
	}
	if l != nil {
		c.addUnowned(g, l)
	}
	return l
}

// Lags is like Lag, for the groups that lag.Tracker.Groups yields. Each value is valid only until the next iteration.
func (c *Checker) Lags(yield func(*lag.Group) bool) {
	c.lags(c.shared.View.GroupsFrom(""), yield, false)
}

// BriefLags is like Lags, but of a group that keeps up, it may yield only the state, the messages and the likely age.
func (c *Checker) BriefLags(yield func(*lag.Group) bool) {
	c.lags(c.shared.View.GroupsFrom(""), yield, true)
}

// BriefLagsOf is like BriefLags, for some of the view's groups.
func (c *Checker) BriefLagsOf(some []*pipeline.Group) iter.Seq[*lag.Group] {
	return func(yield func(*lag.Group) bool) { c.lags(slices.Values(some), yield, true) }
}

func (c *Checker) lags(of iter.Seq[*pipeline.Group], yield func(*lag.Group) bool, brief bool) {
	var l lag.Group
	for g := range of {
		if !c.shared.View.Answers(g) {
			continue
		}
		var s steady.Group
		isSteady := false
		if brief {
			s, isSteady = c.shared.Tracker.Steady(g.ID)
		}
		if isSteady {
			total := lag.Lag{State: lag.KeepsUp, Messages: s.Messages, Age: lag.Age{Likely: s.Age, Most: lag.None}, CatchUpIn: lag.None,
				LossIn: lag.None}
			l = lag.Group{ID: g.ID, At: s.At, Lag: total, Partitions: l.Partitions[:0]}
		} else if !c.shared.Tracker.ReadGroup(g.ID, &l) {
			continue
		} else {
			if mayBeRevised(&l) {
				c.revise(g, &l)
			}
			c.addUnowned(g, &l)
		}
		if !yield(&l) {
			return
		}
	}
}

// addUnowned adds the partitions that have neither an owner nor a committed offset. The rules about progress do not see them, because
// partitionsUnassigned reports them.
func (c *Checker) addUnowned(g *pipeline.Group, l *lag.Group) {
	unowned := c.shared.Tracker.Unowned(g.ID, func() map[string][]int32 { return Unassigned(g.Group, c.shared.View.Image.Topics()) })
	for _, p := range unowned {
		byPartition := func(other lag.PartitionLag, wanted lag.Partition) int { return other.Compare(wanted) }
		if at, isListed := slices.BinarySearchFunc(l.Partitions, p.Partition, byPartition); !isListed { // a round may have ended in between
			l.Partitions = slices.Insert(l.Partitions, at, p)
			l.Add(&p.Lag)
		}
	}
}

// mayBeRevised reports whether a diagnosis can change l, so that other groups need none.
func mayBeRevised(l *lag.Group) bool {
	return slices.ContainsFunc(l.Partitions, func(p lag.PartitionLag) bool { return p.State == lag.Stalled })
}

// revise replaces l with the lag that the rules saw, if they revised it.
func (c *Checker) revise(g *pipeline.Group, l *lag.Group) {
	if s := c.surveyed[g]; s != nil && !s.isRevised {
		return
	}
	// A list usually asks for a group's lag right after its findings.
	isDiagnosed := c.current.Group == g && c.current.lag != nil && c.current.lag.At == l.At
	if !isDiagnosed {
		c.checkBriefly(g)
	}
	if c.current.isRevised {
		own := l.Partitions[:0]
		*l = c.groupLag
		l.Partitions = append(own, l.Partitions...)
	}
}
