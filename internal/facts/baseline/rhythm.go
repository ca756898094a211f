package baseline

import "slices"

const (
	// minCycle is the shortest cycle. A group that commits every 100 ms thus needs most of a minute to establish a rhythm.
	minCycle = 15 * second
	// streakCycles is the number of consecutive, similar cycles after which a slower rhythm is no longer a series of stalls.
	streakCycles = 3
	// NewNormalAfter is how long a group must keep up with a slower rhythm or fewer members before they replace an established habit.
	NewNormalAfter = hour
)

// Rhythm tracks how long a topic's messages wait for a commit. Time is divided into cycles of about one commit interval,
// and each cycle contributes the longest interval of any partition. The rhythm thus follows the slowest partition
// that commits regularly.
type Rhythm struct {
	// Usual is the usual commit interval, or 0 until three cycles have been seen.
	Usual int32 `cbor:"1,keyasint,omitempty"`
	// Peaks holds the longest interval of each recent cycle, newest first, or 0. Peak is for the open cycle.
	Peaks [8]int32 `cbor:"2,keyasint"`
	Peak  int32    `cbor:"3,keyasint,omitempty"`
	// Since is when the first interval began, and Last is when the latest interval ended.
	Since      int64 `cbor:"4,keyasint,omitempty"`
	Last       int64 `cbor:"5,keyasint,omitempty"`
	CycleStart int64 `cbor:"6,keyasint,omitempty"`
	// These describe the latest series of intervals that were too long to be usual.
	StreakLength int32 `cbor:"7,keyasint,omitempty"`
	StreakCount  int32 `cbor:"8,keyasint,omitempty"`
	StreakEnd    int64 `cbor:"9,keyasint,omitempty"`
	StreakStart  int64 `cbor:"10,keyasint,omitempty"`
}

// add learns from an interval that ended at the given time.
func (r *Rhythm) add(at, interval int64, keptUp bool) {
	if r.Since == 0 {
		r.Since, r.CycleStart = at-interval, at-interval
	}
	if at < r.CycleStart { // old records are being read again
		return
	}
	usual := int64(r.Usual)
	isUnusual := interval > overdueAfter(usual)
	switch {
	case usual == 0:
		isUnusual = isUnusual && (!keptUp || interval > UnknownLimit)
	case r.IsWellEstablished():
		isUnusual = interval > normalUpTo(usual)
	}
	// The intervals of a fault vary, and its shorter ones must not raise the usual interval step by step.
	if isSuspect := !keptUp || r.hasStreak(at); usual > 0 && isSuspect && !isUnusual {
		interval = min(interval, usual)
	}
	r.Last = max(r.Last, at)
	switch elapsed := at - r.CycleStart; {
	case isUnusual:
		r.extendStreak(at, interval, keptUp)
	case elapsed < interval/2 && r.Peaks[0] > 0: // another partition's part of the cycle that has just closed
		r.Peaks[0] = max(r.Peaks[0], pack(interval))
	default:
		if r.Peak = max(r.Peak, pack(interval)); elapsed >= max(minCycle, int64(max(r.Peak, r.Usual))*9/10) {
			copy(r.Peaks[1:], r.Peaks[:])
			r.Peaks[0] = r.Peak
			r.startCycle(at)
		}
	}
}

func (r *Rhythm) startCycle(at int64) {
	peaks := r.Peaks
	r.Usual, r.Peak, r.CycleStart = int32(typical(peaks[:])), 0, at
}

// hasStreak reports whether the latest series of unusual intervals may still continue.
func (r *Rhythm) hasStreak(at int64) bool {
	return r.StreakEnd > 0 && at-r.StreakEnd <= max(minute, 4*int64(r.StreakLength))
}

// extendStreak adopts a long interval as the new rhythm once it has repeated steadily while the group kept up. Intervals that
// cause no warning need not be steady.
func (r *Rhythm) extendStreak(at, interval int64, keptUp bool) {
	length := int64(r.StreakLength)
	isSimilar, isConsecutive := isNear(interval, length, length/4), at-interval-r.StreakEnd <= length
	if max(interval, length) <= overdueAfter(int64(r.Usual)) {
		isSimilar, isConsecutive = true, r.hasStreak(at)
	}
	switch {
	case !keptUp:
		r.StreakLength, r.StreakCount, r.StreakEnd = 0, 0, at
	case r.StreakCount > 0 && at-r.StreakEnd < length/2: // another partition's part of the same cycle
	case r.StreakCount > 0 && !isSimilar && interval < length && at-r.StreakEnd <= 2*length: // a faster partition
	case r.StreakCount > 0 && isSimilar && isConsecutive:
		r.StreakLength, r.StreakCount, r.StreakEnd = pack(max(length, interval)), r.StreakCount+1, at
	default:
		r.StreakLength, r.StreakCount, r.StreakStart, r.StreakEnd = pack(interval), 1, at-interval, at
	}
	// A rhythm that was seen only briefly before the streak is no established habit.
	replacesHabit := r.Usual > 0 && r.StreakStart-r.Since >= EstablishedAfter
	if r.StreakCount >= streakCycles && (!replacesHabit || at-r.StreakStart >= NewNormalAfter) {
		r.Peaks = [8]int32{r.StreakLength, r.StreakLength, r.StreakLength}
		r.StreakLength, r.StreakCount, r.StreakEnd = 0, 0, 0
		r.startCycle(at)
	}
}

// emerging returns the interval of a slower rhythm with which the group has kept up until the given time, although not for long
// enough to be usual, or 0.
func (r *Rhythm) emerging(at int64) int64 {
	if r.StreakCount >= streakCycles && at-r.StreakEnd <= int64(r.StreakLength) {
		return int64(r.StreakLength)
	}
	return 0
}

// longest returns the longest interval that may turn out to be usual, for use while Usual is 0.
func (r *Rhythm) longest() int64 { return int64(max(slices.Max(r.Peaks[:]), r.Peak, r.StreakLength)) }

// IsWellEstablished reports whether the rhythm has been observed for long enough to page on.
func (r *Rhythm) IsWellEstablished() bool { return r.Usual > 0 && r.Last-r.Since >= EstablishedAfter }
