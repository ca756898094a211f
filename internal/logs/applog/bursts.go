package applog

import "slices"

// bursts summarizes when something occurred, in constant space and in any order. It keeps the longest pauses, and merges across the
// others.
type bursts struct {
	list [maxBursts + 1]burst // oldest first
	n    int
}

const maxBursts = 12

type burst struct {
	span
	count int64
}

func (b *bursts) add(at int64) {
	i := b.n
	for i > 0 && b.list[i-1].first > at {
		i--
	}
	if i > 0 && at <= b.list[i-1].last {
		b.list[i-1].count++
		return
	}
	copy(b.list[i+1:], b.list[i:b.n])
	b.list[i] = burst{span{at, at}, 1}
	if b.n++; b.n <= maxBursts {
		return
	}
	closest := 1
	for i := 2; i < b.n; i++ {
		if b.pauseBefore(i) <= b.pauseBefore(closest) {
			closest = i
		}
	}
	b.list[closest-1].last, b.list[closest-1].count = b.list[closest].last, b.list[closest-1].count+b.list[closest].count
	b.n = len(slices.Delete(b.list[:b.n], closest, closest+1))
}

// addOften is like add, but is faster for frequent occurrences, because it ignores pauses of less than a second.
func (b *bursts) addOften(at int64) {
	latest := &b.list[max(0, b.n-1)]
	if b.n == 0 || at < latest.first || at-latest.last >= second {
		b.add(at)
		return
	}
	latest.last = max(latest.last, at)
	latest.count++
}

func (b *bursts) pauseBefore(i int) int64 { return b.list[i].first - b.list[i-1].last }

func (b *bursts) last() int64 { return b.list[max(0, b.n-1)].last }

// dropAfter removes the latest bursts, as long as they begin too late.
func (b *bursts) dropAfter(isLate func(at int64) bool) {
	for b.n > 0 && isLate(b.list[b.n-1].first) {
		b.n--
	}
}

func (b *bursts) total() (count int64) {
	for _, one := range b.list[:b.n] {
		count += one.count
	}
	return count
}

const (
	// runPause is the pause that ends a run of frequent occurrences. It exceeds the usual limits of a client's backoff and timeouts.
	runPause = 90 * second
	// restartPause is the pause between two attempts of a process: the longest backoff of Kubernetes, or the default poll interval, plus
	// the time to start.
	restartPause = 6 * minute
)

// run is the latest occurrences that follow each other at a similar pace. pause is the longest silence that would not end it.
type run struct {
	burst
	pause int64
}

func (b *bursts) run() run {
	r := run{b.list[b.n-1], runPause}
	for i := b.n - 1; i > 0; i-- {
		gap, allowed := b.pauseBefore(i), r.pause
		if r.last-r.first < minute { // that is one attempt, whose pace says nothing about the next
			allowed = restartPause
		}
		if gap > allowed {
			break
		}
		r.first, r.count, r.pause = b.list[i-1].first, r.count+b.list[i-1].count, max(r.pause, 2*gap)
	}
	return r
}

// merge adds other occurrences.
func (b *bursts) merge(other *bursts) {
	for _, one := range other.list[:other.n] {
		b.add(one.first)
		if one.count == 1 {
			continue
		}
		b.add(one.last)
		i := slices.IndexFunc(b.list[:b.n], func(into burst) bool { return one.last <= into.last })
		b.list[i].count += one.count - 2
	}
}
