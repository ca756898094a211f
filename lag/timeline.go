package lag

import (
	"math"
	"slices"
	"sort"
)

// timeline is the end offsets of a partition over time, as a line through few points. Times rise,
// and offsets do not fall.
//
// An end offset that stays has two points, of the first and the last time that it was seen. With the
// last one alone, the burst before it would seem younger with each look. With the first one alone, the
// next burst would seem to have begun long ago.
type timeline []point

type point struct {
	at, end int64
	// slack is how far from the line, in time, an offset between the point before and this one may
	// have been written.
	slack int64
}

// maxPoints keeps a timeline below 1 KiB. However old it gets, it loses no time, only exactness.
const maxPoints = 32

// span is when something happened. earliest is 0 if nothing bounds it.
type span struct{ earliest, likely, latest int64 }

func (s span) known() bool { return s.latest > 0 }

func (t timeline) last() point { return t[len(t)-1] }

// add notes an end offset that is newer than all others.
func (t timeline) add(at, end int64) timeline {
	// An unclean election cuts the log, and other messages get these offsets.
	for len(t) > 0 && t.last().end > end {
		t = t[:len(t)-1]
	}
	n, p := len(t), point{at: at, end: end}
	if n >= 2 && t[n-2].end == end {
		t[n-1].at = at
		return t
	}
	if n > 0 && t[n-1].end < end {
		p.slack = at - t[n-1].at
	}
	if n == maxPoints {
		t = t.thin(at)
	}
	return append(t, p)
}

// thin drops the point that is missed least. A second matters at an age of ten seconds, and not at
// one of ten hours.
func (t timeline) thin(now int64) timeline {
	best, least := 0, math.Inf(1)
	for i := 1; i < len(t)-1; i++ {
		if cost := float64(t.slackWithout(i)) / math.Sqrt(float64(now-t[i].at)); cost < least {
			best, least = i, cost
		}
	}
	t[best+1].slack = t.slackWithout(best)
	return slices.Delete(t, best, best+1)
}

// slackWithout is the slack of the point after i, if i is dropped.
func (t timeline) slackWithout(i int) int64 {
	a, b, c := t[i-1], t[i], t[i+1]
	if a.end == c.end {
		return 0
	}
	off := b.at - between(a, c, float64(b.end-a.end))
	return min(c.at-a.at, max(b.slack, c.slack)+max(off, -off)+1) // and 1 for what is rounded
}

// between is when the line from a to b has risen by so much.
func between(a, b point, rise float64) int64 {
	return a.at + int64(float64(b.at-a.at)*rise/float64(b.end-a.end))
}

// when is when an offset below the last end was written.
func (t timeline) when(offset int64) span {
	i := sort.Search(len(t), func(i int) bool { return t[i].end > offset })
	if i == 0 {
		return span{0, t[0].at, t[0].at}
	}
	a, b := t[i-1], t[i]
	likely := between(a, b, float64(offset-a.end)+0.5)
	return span{max(a.at, likely-b.slack), likely, min(b.at, likely+b.slack)}
}

// endAt is the end offset at a time; outside of the line, that of the nearest point.
func (t timeline) endAt(at int64) int64 {
	switch i := sort.Search(len(t), func(i int) bool { return t[i].at > at }); i {
	case 0:
		return t[0].end
	case len(t):
		return t.last().end
	default:
		a, b := t[i-1], t[i]
		return a.end + int64(math.Round(float64(b.end-a.end)*float64(at-a.at)/float64(b.at-a.at)))
	}
}

// reached is an offset that the log had surely reached at a time.
func (t timeline) reached(at int64) int64 {
	if i := sort.Search(len(t), func(i int) bool { return t[i].at > at }); i > 0 {
		return t[i-1].end
	}
	return 0
}

// rate is how many offsets a second were written, in so long a time before the last point.
func (t timeline) rate(window int64) float64 {
	last := t.last()
	from := max(last.at-window, t[0].at)
	return perSecond(last.end-t.endAt(from), last.at-from)
}

func perSecond(messages, duration int64) float64 {
	if duration <= 0 {
		return 0
	}
	return float64(messages) * second / float64(duration)
}
