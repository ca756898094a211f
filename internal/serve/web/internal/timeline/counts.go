package timeline

import (
	"cmp"
	"maps"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// maxTallies limits the tallies read for one response. It covers a night in which 10,000 groups each rebalance four
	// times per hour.
	maxTallies = 500_000
	// maxCells limits the counts in a response. Beyond it, the time step is doubled.
	maxCells = 30_000
)

// grid aggregates rebalance tallies by group, cause and time step.
type grid struct {
	origin, step int64
	cells        map[cell]sum
}

type cell struct {
	group  string
	kind   rebalance.Kind
	column int64
}

// sum holds the rebalance totals for one cell of a grid. Its time range covers only the minutes from the cell's first
// tally through its last, so the range may be shorter than the grid's time step.
type sum struct {
	from, until int64
	rebalances  int
	unread      int64
}

func (g *grid) add(group string, kind rebalance.Kind, s sum) {
	c := cell{group, kind, (s.from - g.origin) / g.step}
	if old, ok := g.cells[c]; ok {
		s = sum{min(s.from, old.from), max(s.until, old.until), s.rebalances + old.rebalances, s.unread + old.unread}
	}
	g.cells[c] = s
}

// fit doubles the grid's time step until there are at most maxCells cells. It returns false if there are still too many
// cells when a single step spans the whole period, which ends at the given time.
func (g *grid) fit(until int64) bool {
	for len(g.cells) > maxCells && g.step < until-g.origin {
		fine := g.cells
		g.step, g.cells = 2*g.step, make(map[cell]sum, len(fine))
		for c, s := range fine {
			g.add(c.group, c.kind, s)
		}
	}
	return len(g.cells) <= maxCells
}

func (b *builder) addCounts(tallies Tallies) {
	g := &grid{origin: b.q.Since - b.q.Since%rebalance.Minute, step: rebalance.Minute, cells: make(map[cell]sum)}
	b.CountedSince = g.fill(tallies, b.q)
	for _, c := range sorting.Collect(maps.Keys(g.cells), func(a, b cell) int { return cmp.Or(cmp.Compare(a.column, b.column), cmp.Compare(a.kind, b.kind)) }) {
		s := g.cells[c]
		b.FirstAt = earlier(b.FirstAt, new(api.Time(s.from)))
		l := b.lane(c.group, s.rebalances, s.unread)
		l.Counts = append(l.Counts, api.LaneCount{
			From: api.Time(s.from), Until: api.Time(s.until), Cause: string(c.kind), Rebalances: s.rebalances,
			UnreadMs: s.unread,
		})
	}
}

// fill adds tallies to the grid. If it has to stop early, it returns the time from which the grid is complete.
func (g *grid) fill(tallies Tallies, q Question) *api.Time {
	read, whole := 0, q.Until
	for t, err := range tallies(g.origin, q.Until) {
		if read++; err != nil || read > maxTallies || !g.fit(q.Until) {
			return new(api.Time(whole))
		}
		if whole = t.At + rebalance.Minute; !q.Selects(t.Group) {
			continue
		}
		for _, c := range t.Counts {
			g.add(t.Group, c.Kind, sum{t.At, whole, c.Rebalances, c.Unread})
		}
	}
	return nil
}
