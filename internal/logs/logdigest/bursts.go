package logdigest

import (
	"cmp"
	"slices"
)

// Span is a closed interval. The zero value is empty.
type Span struct {
	First int64 `json:"first"`
	Last  int64 `json:"last"`
}

// Extend adds another span. Either may be empty.
func (s *Span) Extend(other Span) {
	if other.First != 0 {
		*s = Span{min(cmp.Or(s.First, other.First), other.First), max(s.Last, other.Last)}
	}
}

// Burst counts some occurrences. The zero value is empty.
type Burst struct {
	Span
	Count int64 `json:"count"`
}

// Once returns the burst of a single occurrence.
func Once(at int64) Burst { return Burst{Span{at, at}, 1} }

// Merge adds other occurrences.
func (b *Burst) Merge(other Burst) {
	if other.Count > 0 {
		b.Extend(other.Span)
		b.Count += other.Count
	}
}

// Pace returns the mean pause between the occurrences.
func (b Burst) Pace() int64 { return (b.Last - b.First) / max(1, b.Count-1) }

// LastsUntil reports whether the occurrences continue at their pace until a time.
func (b Burst) LastsUntil(end int64) bool { return end-b.Last <= max(RunPause, 3*b.Pace()) }

// Bursts summarizes when something occurred, in constant space and in any order. It keeps the longest pauses, and merges across the
// others.
type Bursts struct {
	list [maxBursts + 1]Burst // oldest first
	n    int
}

const maxBursts = 12

// All returns the bursts, oldest first. The result is valid until the next change.
func (b *Bursts) All() []Burst { return b.list[:b.n] }

// Add adds one occurrence.
func (b *Bursts) Add(at int64) { b.insert(Once(at)) }

// insert adds a burst, and joins it with those that it overlaps.
func (b *Bursts) insert(one Burst) {
	to := b.n
	for to > 0 && b.list[to-1].First > one.Last {
		to--
	}
	from := to
	for ; from > 0 && b.list[from-1].Last >= one.First; from-- {
		one.Merge(b.list[from-1])
	}
	if b.n = len(slices.Replace(b.All(), from, to, one)); b.n <= maxBursts {
		return
	}
	closest := 1
	for i := 2; i < b.n; i++ {
		if b.PauseBefore(i) <= b.PauseBefore(closest) {
			closest = i
		}
	}
	b.list[closest-1].Last, b.list[closest-1].Count = b.list[closest].Last, b.list[closest-1].Count+b.list[closest].Count
	b.n = len(slices.Delete(b.All(), closest, closest+1))
}

// addOften is like Add, but is faster for frequent occurrences, because it ignores pauses of less than a second.
func (b *Bursts) addOften(at int64) {
	latest := &b.list[max(0, b.n-1)]
	if b.n == 0 || at < latest.First || at-latest.Last >= second {
		b.Add(at)
		return
	}
	latest.Last = max(latest.Last, at)
	latest.Count++
}

// PauseBefore returns the pause before a burst other than the first.
func (b *Bursts) PauseBefore(i int) int64 { return b.list[i].First - b.list[i-1].Last }

// Last returns the time of the latest occurrence.
func (b *Bursts) Last() int64 { return b.list[max(0, b.n-1)].Last }

// DropAfter removes the latest bursts, as long as they begin too late.
func (b *Bursts) DropAfter(isLate func(at int64) bool) {
	for b.n > 0 && isLate(b.list[b.n-1].First) {
		b.n--
	}
}

// Total returns the number of occurrences.
func (b *Bursts) Total() (count int64) {
	for _, one := range b.All() {
		count += one.Count
	}
	return count
}

const (
	// RunPause is the pause that ends a run of frequent occurrences. It exceeds the usual limits of a client's backoff and timeouts.
	RunPause = 90 * second
	// RestartPause is the pause between two attempts of a process: the longest backoff of Kubernetes, or the default poll interval, plus
	// the time to start.
	RestartPause = 6 * minute
)

// Run returns the latest occurrences that follow each other at a similar pace, and the longest silence that would not end them. There must
// be an occurrence.
func (b *Bursts) Run() (run Burst, pause int64) {
	run, pause = b.list[b.n-1], RunPause
	for i := b.n - 1; i > 0; i-- {
		gap, allowed := b.PauseBefore(i), pause
		if run.Last-run.First < minute { // that is one attempt, whose pace says nothing about the next
			allowed = RestartPause
		}
		if gap > allowed {
			break
		}
		run.First, run.Count, pause = b.list[i-1].First, run.Count+b.list[i-1].Count, max(pause, 2*gap)
	}
	return run, pause
}
