package applog

import (
	"cmp"
	"maps"
	"slices"
)

// This file joins the templates of the group's streams, in actual times, and divides the log into a baseline and the rest.

// history is one template in all streams.
type history struct {
	// template is the one that was used last.
	*template
	parts []*template
	// all covers every entry, and later those that are certain to follow the baseline.
	all, later   burst
	longestPause int64
	// hasEarlier is set if an entry may precede the end of the baseline. spansSplit is set if the entries continue across that time.
	hasEarlier, spansSplit bool
	// isUndated is set if some times are only lower bounds.
	isUndated bool
}

// comparison holds the histories of the group's logs.
type comparison struct {
	*Logs
	histories []*history
	byHash    map[uint64]*history
	// covered is the period of the logs. split is the end of the baseline, or 0 if there is none.
	covered span
	split   int64
}

const (
	// shortestBaseline is how long before the onset a log must begin.
	shortestBaseline = minute
	// recently is the part of a log in which lines count as new if there is no problem.
	recently = 60 * minute
)

func (l *Logs) compare() *comparison {
	c := &comparison{Logs: l, byHash: make(map[uint64]*history)}
	isOwn := make(map[*stream]bool)
	for _, s := range l.streams {
		isOwn[s] = !s.isForeign() && !s.isOnlyDump()
		if one := s.covered(); isOwn[s] && one.first != 0 {
			c.covered = span{min(cmp.Or(c.covered.first, one.first), one.first), max(c.covered.last, one.last)}
		}
	}
	c.split = c.findSplit()
	templates := slices.Collect(maps.Values(l.templates))
	slices.SortFunc(templates, func(a, b *template) int { return cmp.Compare(b.lastUse, a.lastUse) })
	for _, t := range templates {
		if isOwn[t.stream] {
			c.add(t)
		}
	}
	return c
}

// findSplit leaves time for the lines that precede the onset, but at most half of what the log has before it.
func (c *comparison) findSplit() int64 {
	first, end := c.covered.first, min(c.covered.last, c.until)
	switch {
	case first == 0:
	case c.hasProblem && c.onset-first >= shortestBaseline:
		return max(c.onset-lead, (first+c.onset)/2)
	case !c.hasProblem && end-first >= 2*shortestBaseline:
		return max(end-recently, first+shortestBaseline)
	}
	return 0
}

// actual converts the times of some of the template's entries.
func (t *template) actual(b burst) burst {
	return burst{span{t.stream.actual(b.first, t.form), t.stream.actual(b.last, t.form)}, b.count}
}

func (c *comparison) add(t *template) {
	h := c.byHash[t.hash]
	if h == nil {
		h = &history{template: t, hasEarlier: c.split == 0 || c.mayHaveForgotten(t.hash)}
		c.byHash[t.hash], c.histories = h, append(c.histories, h)
	}
	h.parts, h.isUndated = append(h.parts, t), h.isUndated || t.isBound
	for i, b := range t.bursts.list[:t.bursts.n] {
		b = t.actual(b)
		if h.all.merge(b); b.first >= c.split {
			h.later.merge(b)
		} else {
			h.hasEarlier, h.spansSplit = true, h.spansSplit || b.last >= c.split
		}
		if i > 0 {
			h.longestPause = max(h.longestPause, t.bursts.pauseBefore(i))
		}
	}
}

// resemblesEarlier reports whether a template is probably an earlier one with another name in it. Each stream learns that by itself.
func (c *comparison) resemblesEarlier(h *history) bool {
	siblings := 0
	for _, other := range c.histories {
		if other.hasEarlier && other.family.hash == h.family.hash && other.words.resemble(&h.words) {
			if siblings++; other.isVaried || h.isVaried || siblings == maxSiblings-1 {
				return true
			}
		}
	}
	return false
}

// arrivalsDuring counts the members that first joined in a period.
func (s *Subject) arrivalsDuring(period span) (count int64) {
	for _, at := range s.arrivals {
		if period.first <= at && at <= period.last {
			count++
		}
	}
	return count
}
