package lag

import (
	"math"
	"slices"
	"sort"
)

// timeline is a piecewise linear approximation of a partition's log end offset over time. Times are strictly
// increasing, and offsets never decrease.
//
// An end offset that stays constant has two points, for the first and the last time it was seen. With only the last
// point, the preceding burst of messages would appear newer with every sample. With only the first, the next burst
// would appear to have begun long ago.
type timeline []point

type point struct {
	at, end int64
	// slack is the maximum error, in milliseconds, of the interpolated write time of an offset between the previous
	// point and this one.
	slack int64
}

// maxPoints is the maximum number of points in a timeline, which keeps it under 1 KiB. As a timeline ages it loses
// precision, but still covers its whole history.
const maxPoints = 32

// span is an estimated time with lower and upper bounds, all in Unix milliseconds. earliest is 0 if there is no lower
// bound.
type span struct{ earliest, likely, latest int64 }

func (s span) known() bool { return s.latest > 0 }

func (t timeline) last() point { return t[len(t)-1] }

// add appends a sample, which must be newer than all existing points.
func (t timeline) add(at, end int64) timeline {
	// An unclean leader election truncates the log, and the offsets are then reused for other messages.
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

// thin drops the point whose removal costs the least precision. The cost is weighted by age: an error of one second
// matters at an age of ten seconds, but not at ten hours.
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

// slackWithout returns the maximum interpolation error, in milliseconds, of the segment that would end at point i+1 if
// point i were dropped.
func (t timeline) slackWithout(i int) int64 {
	a, b, c := t[i-1], t[i], t[i+1]
	if a.end == c.end {
		return 0
	}
	off := b.at - between(a, c, float64(b.end-a.end))
	return min(c.at-a.at, max(b.slack, c.slack)+max(off, -off)+1) // add 1 for rounding
}

// between interpolates linearly between points a and b, and returns the time at which the end offset has grown by rise.
func between(a, b point, rise float64) int64 {
	return a.at + int64(float64(b.at-a.at)*rise/float64(b.end-a.end))
}

// when estimates the time at which the message at offset was written. offset must be below the timeline's last end
// offset.
func (t timeline) when(offset int64) span {
	i := sort.Search(len(t), func(i int) bool { return t[i].end > offset })
	if i == 0 {
		return span{0, t[0].at, t[0].at}
	}
	a, b := t[i-1], t[i]
	likely := between(a, b, float64(offset-a.end)+0.5)
	return span{max(a.at, likely-b.slack), likely, min(b.at, likely+b.slack)}
}

// endAt returns the interpolated log end offset at the given time, in Unix milliseconds. For a time outside the
// timeline, it returns the nearest point's offset.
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

// reached returns a lower bound on the log end offset at the given time, in Unix milliseconds.
func (t timeline) reached(at int64) int64 {
	if i := sort.Search(len(t), func(i int) bool { return t[i].at > at }); i > 0 {
		return t[i-1].end
	}
	return 0
}

// writtenAtLeast returns a lower bound on the number of offsets written between two times, in Unix milliseconds. Both
// times must lie within the timeline. Interpolation is not enough, because it spreads a burst over the whole interval
// between two samples.
func (t timeline) writtenAtLeast(from, to int64) int64 {
	if i := sort.Search(len(t), func(i int) bool { return t[i].at >= from }); i < len(t) {
		from = min(t[i].at, from+t[i].slack)
	}
	if i := sort.Search(len(t), func(i int) bool { return t[i].at > to }); i > 0 && i < len(t) {
		to = max(t[i-1].at, to-t[i].slack)
	}
	return max(0, t.endAt(to)-t.endAt(from))
}

// rate returns the number of offsets written per second during the last window milliseconds of the timeline.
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
