package logdigest

import (
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// This file joins the rows of several processes, and compares each template with its past.

type comparison struct {
	Question
	histories []*history
	families  map[uint64][]*history
	// covered is the period of all logs. split is the end of their baseline, or 0.
	covered Span
	split   int64
}

// history is one template in all processes.
type history struct {
	// latest is the row with the latest entry, and sources lists the processes that have logged it since the split. If isConcerned is set,
	// a process with the problem is among them, and they omit the healthy nodes.
	latest  *Row
	sources []*Digest
	// earlier holds the bursts that began before the split, and later the others. surge may overlap both.
	earlier, later, surge                     Burst
	mayBeOlder, isConcerned, isOnHealthyNodes bool
	Likeness
}

func compare(digests []*Digest, q Question) *comparison {
	c := &comparison{Question: q, families: make(map[uint64][]*history)}
	for _, d := range digests {
		c.covered.Extend(d.Covered)
	}
	c.split = q.Split(c.covered)
	byHash := make(map[uint64]*history)
	for _, d := range digests {
		for i := range d.Rows {
			r := &d.Rows[i]
			if byHash[r.Hash] == nil {
				h := &history{Likeness: r.Likeness}
				byHash[r.Hash], c.histories, c.families[r.Family] = h, append(c.histories, h), append(c.families[r.Family], h)
			}
			c.add(byHash[r.Hash], r, d)
		}
	}
	return c
}

// concerns reports whether a row may be about the problem. What a follower logs about a leader counts for that leader too.
func (q *Question) concerns(r *Row, d *Digest) bool {
	return len(q.Nodes) == 0 || d.Node == kafka.NoNode || slices.Contains(q.Nodes, d.Node) || slices.Contains(q.Nodes, r.Leader)
}

func (c *comparison) add(h *history, r *Row, d *Digest) {
	from := c.split
	if from == 0 && c.Onset != 0 {
		from = c.Onset - Lead
	}
	var earlier, later Burst
	for _, b := range r.Bursts {
		switch {
		case b.First > c.Until+Lead:
		case b.First >= from || r.IsUndated:
			later.Merge(b)
		default:
			earlier.Merge(b)
		}
	}
	h.earlier.Merge(earlier)
	h.mayBeOlder = h.mayBeOlder || r.MayBeOlder
	if later.Count == 0 && earlier.Last < from || len(r.Bursts) == 0 {
		return
	}
	switch isConcerned := c.concerns(r, d); {
	case isConcerned && !h.isConcerned: // from here on, only such rows count
		h.isConcerned, h.latest, h.sources, h.later, h.surge = true, nil, nil, Burst{}, Burst{}
	case !isConcerned:
		h.isOnHealthyNodes = true
		if h.isConcerned {
			return
		}
	}
	h.later.Merge(later)
	h.surge.Merge(r.Surge)
	if !slices.Contains(h.sources, d) {
		h.sources = append(h.sources, d)
	}
	if h.latest == nil || r.last() > h.latest.last() {
		h.latest = r
	}
}

func (r *Row) last() int64 { return r.Bursts[len(r.Bursts)-1].Last }

func (h *history) all() Burst {
	all := h.earlier
	all.Merge(h.later)
	return all
}

// novelty returns "" if the template is as usual.
func (c *comparison) novelty(h *history) (Novelty, Burst) {
	all := h.all()
	// The brokers may show a problem minutes after its first line, but that line then has a baseline of its own.
	const longestLead = 5 * minute
	spansOnset := c.Onset != 0 && all.First >= c.Onset-longestLead && all.Last >= c.Onset
	hasBaseline := all.First-c.covered.First >= max(ShortestBaseline, c.Onset-all.First)
	switch {
	case h.latest == nil:
		return "", Burst{}
	case c.split == 0 || h.latest.IsUndated:
		return Unknown, all
	case h.earlier.Count == 0 || spansOnset && hasBaseline && h.latest.soundsBad():
		// A periodic line may just not have been due.
		if wasDue := all.First-c.covered.First > all.Pace(); !wasDue || c.resemblesEarlier(h) {
			return "", Burst{}
		}
		if h.mayBeOlder {
			return Unknown, all
		}
		return New, all
	case h.surge.First >= c.split-Lead:
		return Surged, h.surge
	}
	before, since := float64(c.split-c.covered.First), float64(min(c.covered.Last, c.Until)-c.split)
	if h.earlier.Last < c.split && float64(h.later.Count)*before >= surgeFactor*float64(h.earlier.Count)*since {
		return Surged, h.later
	}
	if h.latest.IsCrash && h.later.Count > 0 { // no crash is normal
		return Unknown, h.later
	}
	return "", Burst{}
}

// resemblesEarlier reports whether a template is probably an earlier one with another name in it. Each process learns that by itself.
func (c *comparison) resemblesEarlier(h *history) bool {
	siblings := 0
	for _, other := range c.families[h.Family] {
		if h.Family != 0 && other != h && other.earlier.Count > 0 && other.Words.Resemble(&h.Words) {
			if siblings++; other.IsVaried || h.IsVaried || siblings == maxSiblings-1 {
				return true
			}
		}
	}
	return false
}
