package applog

import "github.com/kraftside/kraftside/internal/logs/logdigest"

// This file joins the templates of the group's streams, in actual times, and divides the log into a baseline and the rest.

// history is one template in all streams.
type history struct {
	// template is the one that was used last.
	*template
	parts []*template
	// all covers every entry, and later those that are certain to follow the baseline.
	all, later   logdigest.Burst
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
	covered logdigest.Span
	split   int64
}

func (l *Logs) compare() *comparison {
	c := &comparison{Logs: l, byHash: make(map[uint64]*history)}
	for _, s := range l.streams {
		if s.isOwnLog() {
			c.covered.Extend(s.covered())
		}
	}
	q := l.question()
	c.split = q.Split(c.covered)
	for _, t := range l.templates.Templates() {
		if t.Extra.stream.isOwnLog() {
			c.add(t.Extra)
		}
	}
	return c
}

func (s *Subject) question() logdigest.Question {
	if !s.hasProblem {
		return logdigest.Question{Until: s.until}
	}
	return logdigest.Question{Onset: s.onset, Until: s.until}
}

// actual converts the times of some of the template's entries.
func (t *template) actual(b logdigest.Burst) logdigest.Burst {
	return logdigest.Burst{First: t.stream.actual(b.First, t.Form), Last: t.stream.actual(b.Last, t.Form), Count: b.Count}
}

func (c *comparison) add(t *template) {
	h := c.byHash[t.Hash]
	if h == nil {
		h = &history{template: t, hasEarlier: c.split == 0 || c.templates.MayHaveForgotten(t.Hash)}
		c.byHash[t.Hash], c.histories = h, append(c.histories, h)
	}
	h.parts, h.isUndated = append(h.parts, t), h.isUndated || t.IsBound
	for i, b := range t.Bursts.All() {
		b = t.actual(b)
		if h.all.Merge(b); b.First >= c.split {
			h.later.Merge(b)
		} else {
			h.hasEarlier, h.spansSplit = true, h.spansSplit || b.Last >= c.split
		}
		if i > 0 {
			h.longestPause = max(h.longestPause, t.Bursts.PauseBefore(i))
		}
	}
}

// arrivalsDuring counts the members that first joined in a period.
func (s *Subject) arrivalsDuring(period logdigest.Span) (count int64) {
	for _, at := range s.arrivals {
		if period.First <= at && at <= period.Last {
			count++
		}
	}
	return count
}
