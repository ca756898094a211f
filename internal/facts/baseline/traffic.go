package baseline

import (
	"slices"
)

// This file learns when a topic is written, and decides whether a silence is unusual. traffic_rates.go does the same for its rate.

const (
	// MinSilence is the shortest silence that is unusual. It leaves two minutes for a deployment that replaces all producers together.
	// It is measured between readings, which adds up to two of their intervals, and a silence must still be reported within 3 minutes.
	MinSilence = 2*minute + 20*second
	// minInterruption is the shortest silence that a recorded change can explain. It outlasts replica.lag.time.max.ms, for which a
	// frozen follower holds the high watermark.
	minInterruption = 45 * second
	// minDenial replaces it if no ACL lets anyone write. It is two readings, less the 5 s by which a checkpoint's time varies.
	minDenial = 25 * second
	// pauseFactor is how many times as long as the longest usual pause a silence must be, and pausesWatched how many such pauses the
	// learning must have had room for.
	pauseFactor   = 4
	pausesWatched = 10
	// maxReadingGap is the longest time between two readings that shows how a topic was written in between.
	maxReadingGap = 5 * minute
	// fadeFactor limits a warning to a multiple of the time for which the topic was written, because a one-off load ends too.
	fadeFactor = 12
	pauseDays  = 8
	// enoughMessages is the number of expected messages from which chance hardly affects a count.
	enoughMessages = 20
)

// Traffic is the baseline of one topic. It is stored and sent to peers as CBOR. The zero value is empty.
type Traffic struct {
	// WatchedSince is the time of the first reading, and ReadAt of the last.
	WatchedSince int64 `cbor:"1,keyasint,omitempty"`
	ReadAt       int64 `cbor:"2,keyasint,omitempty"`
	// FilledSince is the first reading at which the topic had messages, or 0.
	FilledSince int64 `cbor:"3,keyasint,omitempty"`
	// WrittenAt is the last reading that found new messages, or 0. They were written after StopFrom, and probably before StopUntil.
	WrittenAt int64 `cbor:"4,keyasint,omitempty"`
	StopFrom  int64 `cbor:"5,keyasint,omitempty"`
	StopUntil int64 `cbor:"6,keyasint,omitempty"`
	// BlockedAt is the last time at which a partition was offline or below min.insync.replicas, or 0. BlockedFrom is the first such
	// time since the last write.
	BlockedFrom int64 `cbor:"15,keyasint,omitempty"`
	BlockedAt   int64 `cbor:"7,keyasint,omitempty"`
	// DeletedBy is when the topic was last found deleted while writes were arriving, or 0.
	DeletedBy int64 `cbor:"16,keyasint,omitempty"`
	// Smoothed is the messages per second over about a window, and RateBefore its value before WrittenAt.
	Smoothed   float32 `cbor:"8,keyasint,omitempty"`
	RateBefore float32 `cbor:"9,keyasint,omitempty"`
	// RecentPause is the longest of the last few pauses, which are the times between two readings that found new messages.
	RecentPause int32 `cbor:"10,keyasint,omitempty"`
	// Pauses holds the longest pause that ended on each of the last days with writes, newest first.
	Pauses [pauseDays]int32 `cbor:"11,keyasint"`
	// IsUnusual is set once the present silence has been found unusual, so that the night does not end it.
	IsUnusual bool `cbor:"12,keyasint,omitempty"`
	// Runs treats the producers like a consumer that never joins its group, which yields the schedule of a batch job.
	Runs  Activity `cbor:"13,keyasint,omitempty"`
	Rates Rates    `cbor:"14,keyasint,omitempty"`
}

// Reading is what has happened to a topic since the previous reading.
type Reading struct {
	At       int64
	Messages int64
	// IsEmpty is set if the topic has never had a message.
	IsEmpty bool
	// Spread returns the number of partitions that were written after a time.
	Spread func(since int64) int32
}

// Read learns from a reading of all of a topic's partitions.
func (t *Traffic) Read(r Reading) {
	if t.FilledSince == 0 && !r.IsEmpty {
		t.FilledSince = r.At
	}
	if t.WatchedSince == 0 || r.At < t.ReadAt-maxReadingGap { // the clock was set back, and all times lie in the future
		*t = Traffic{WatchedSince: r.At, ReadAt: r.At, FilledSince: min(t.FilledSince, r.At)}
		return
	}
	elapsed := r.At - t.ReadAt
	if elapsed <= 0 && r.Messages == 0 {
		return
	}
	elapsed = max(elapsed, 1)
	r.At = t.ReadAt + elapsed
	if t.mayBeMarkers(r) {
		t.WrittenAt = r.At
	} else if r.Messages > 0 {
		t.write(r.At, elapsed, r.Messages)
	}
	if elapsed <= maxReadingGap {
		t.smooth(elapsed, r.Messages)
		t.Rates.add(t.ReadAt, r, t.FilledSince)
	} else {
		t.Rates.Skip()
	}
	t.ReadAt = r.At
	t.IsUnusual = t.IsUnusual || t.isUnusual()
}

// mayBeMarkers reports whether a reading may show only the end of the transactions that were open when steady writes stopped. The
// coordinator aborts those after transaction.timeout.ms, with one offset in each partition. That does not change when the writes stopped.
func (t *Traffic) mayBeMarkers(r Reading) bool {
	isSoonAfterStop := t.RateBefore >= 1 && r.At-t.StopFrom <= maxReadingGap
	if r.Messages == 0 || t.ReadAt == t.WrittenAt || !isSoonAfterStop {
		return false
	}
	missed := t.RateBefore * float32(t.Silence()) / second
	return missed >= enoughMessages && r.Messages == int64(r.Spread(t.ReadAt))
}

// Block records that a partition is unavailable. Its high watermark then stops whatever the producers do, so nothing is learned.
func (t *Traffic) Block(at int64) {
	if t.BlockedAt <= t.StopFrom {
		t.BlockedFrom = at
	}
	// Like any other silence, one that has outlasted its outage does not start over with the next.
	if hasOutlastedOutage := t.WasBlocked() && t.Silence() >= minInterruption; !hasOutlastedOutage {
		t.BlockedAt = at
	}
	t.Rates.Skip()
	t.Rates.Shift = Shift{}
}

// Delete records that the topic was deleted between the last reading and a time. No reading shows the messages of that period, so
// writes that were still arriving at the last reading count as cut off by the deletion.
func (t *Traffic) Delete(by int64) {
	if t.StopUntil == t.ReadAt {
		t.DeletedBy = by
	}
}

func (t *Traffic) smooth(elapsed, messages int64) {
	rate := float32(messages) * second / float32(elapsed)
	if t.WrittenAt == 0 {
		return
	}
	// The first readings of a run are weighted equally.
	weight := min(1, float32(elapsed)/float32(min(window, t.ReadAt+elapsed-t.Runs.RunStart+elapsed)))
	t.Smoothed += weight * (rate - t.Smoothed)
}

func (t *Traffic) write(at, elapsed, messages int64) {
	pause := max(0, t.Silence())
	if elapsed <= maxReadingGap {
		pause += elapsed
	}
	if t.BlockedAt > t.WrittenAt { // an outage is no habit of the producers
		pause = 0
	}
	if t.resumes(elapsed, messages) {
		t.Rates.Shift = Shift{}
	}
	if at/day != t.WrittenAt/day && t.WrittenAt != 0 {
		copy(t.Pauses[1:], t.Pauses[:])
		t.Pauses[0] = 0
	}
	t.Pauses[0] = max(t.Pauses[0], pack(pause))
	t.RecentPause = max(pack(min(pause, minSilence)), t.RecentPause/5*4)
	t.Runs.commit(at, at, true, t.WatchedSince)

	// At a steady rate, the number of messages shows when they stopped within the interval.
	const margin = 2 * second
	t.RateBefore, t.StopFrom, t.StopUntil = t.Smoothed, t.ReadAt, at
	if elapsed <= maxReadingGap && t.Smoothed*float32(elapsed) >= enoughMessages*second {
		t.StopUntil = min(at, t.ReadAt+2*int64(float32(messages)*second/t.Smoothed)+margin)
	}
	t.WrittenAt, t.IsUnusual = at, false
}

// resumes reports whether a reading's messages end a silence, and with it the shift that the silence has caused. A stray message
// does not end a lasting drop. The first reading may cover only the last moment of its interval, so the second one counts too.
func (t *Traffic) resumes(elapsed, messages int64) bool {
	wasSilent := t.Silence() >= MinSilence
	if s := t.Rates.Shift; s.Kind == Dropped && s.Lasts() {
		isBack := float32(messages)*second/float32(elapsed) >= s.Usual/2
		return isBack && (wasSilent || int64(t.RecentPause) >= MinSilence)
	}
	return wasSilent
}

// SilentSince returns the time from which the topic is known to have received no message. After an outage that stopped the writes,
// it is the end of that outage.
func (t *Traffic) SilentSince() int64 {
	since := max(t.WatchedSince, t.FilledSince, t.WrittenAt)
	if t.WasBlocked() {
		return max(since, t.BlockedAt)
	}
	return since
}

// WasBlocked reports whether a partition was unavailable when the writes stopped.
func (t *Traffic) WasBlocked() bool {
	return t.WrittenAt != 0 && t.StopFrom < t.BlockedAt && t.BlockedFrom <= t.WrittenAt+minInterruption
}

// Silence returns the time from SilentSince to the last reading.
func (t *Traffic) Silence() int64 { return t.ReadAt - t.SilentSince() }

// IsRetired reports whether the topic has been silent for so long that its producers are no longer expected back.
func (t *Traffic) IsRetired() bool {
	return t.ReadAt-t.WrittenAt >= min(RetiredAfter, max(hour, fadeFactor*(t.WrittenAt-t.FilledSince)))
}

// Interruption returns the period in which a change must have happened to have cut off writes that were still arriving. It reports
// false unless such writes have stopped, and for long enough.
func (t *Traffic) Interruption() (from, until int64, isInterrupted bool) {
	return t.interruption(minInterruption)
}

// EarlyInterruption is like Interruption, but also reports a silence so short that a frozen follower may explain it.
func (t *Traffic) EarlyInterruption() (from, until int64, isInterrupted bool) {
	return t.interruption(minDenial)
}

func (t *Traffic) interruption(shortest int64) (from, until int64, isInterrupted bool) {
	// Brokers checkpoint their high watermarks every 5 s, and each at another time.
	const skew = 6 * second
	pause := int64(t.RecentPause)
	wasArriving := t.WrittenAt-t.Runs.RunStart >= max(minute, 2*pause)
	if isSteady := t.RateBefore >= 1 && pause < 2*(t.WrittenAt-t.StopFrom); isSteady { // every reading found messages
		pause = 0
	}
	isDated := t.WrittenAt-t.StopFrom <= maxReadingGap && !t.WasBlocked()
	hasStopped := t.Silence() >= max(shortest, pauseFactor*pause) && t.ReadAt-t.WrittenAt < RetiredAfter
	if !wasArriving || !isDated || !hasStopped {
		return 0, 0, false
	}
	return t.StopFrom - skew, max(t.StopUntil+pause, t.DeletedBy) + skew, true
}

func (t *Traffic) isUnusual() bool {
	silence := t.Silence()
	if t.WrittenAt == 0 || silence < MinSilence || t.isFading() {
		return false
	}
	pause, watched := t.LongestPause(), t.WrittenAt-t.FilledSince
	if due, isScheduled := t.overdueAfter(); isScheduled && silence > due {
		return true
	}
	// Traffic that is tapering off has longer pauses than it had on any earlier day.
	if missed := t.RateBefore * float32(silence) / second; missed < enoughMessages && silence < hour {
		return false
	}
	limit := pauseFactor * pause
	if pause >= minSilence { // the gaps between random bursts have a long tail
		limit *= 2
	}
	exceedsPauses := silence >= limit && watched >= max(EstablishedAfter, pausesWatched*pause)
	return exceedsPauses && !t.Rates.wasSilentLastWeek(t.ReadAt) || t.Rates.expectsMessages(t.ReadAt)
}

// isFading reports whether the last writes were much further apart than any on an earlier day. Producers that are retired one by one
// leave that, whereas a fault stops them from their usual rate.
func (t *Traffic) isFading() bool {
	return slices.ContainsFunc(t.Pauses[1:], func(longest int32) bool { return longest > 0 && t.RecentPause > 2*max(longest, minute) })
}

// LongestPause returns the longest usual pause. From the fourth day on, it ignores the day with the longest, which may be an outage.
func (t *Traffic) LongestPause() int64 {
	var longest, next int32
	for _, pause := range t.Pauses {
		next = max(next, min(pause, longest))
		longest = max(longest, pause)
	}
	if t.Pauses[3] == 0 {
		return int64(longest)
	}
	return int64(next)
}

// Period returns the time between the runs of a scheduled job that writes the topic, or 0. Random bursts are easily regular a few
// times, so it takes more cycles than for a group, unless the period is a day.
func (t *Traffic) Period() int64 {
	period, regular := t.Runs.Period(), 0
	if period == 0 || t.Runs.outgrewCycles() {
		return 0
	}
	for _, c := range t.Runs.Cycles {
		if isNear(int64(c.Period), period, period/10) {
			regular++
		}
	}
	if regular >= 6 || regular >= 3 && isNear(period, day, hour) {
		return period
	}
	return 0
}

// overdueAfter returns the silence after which a scheduled job has missed a run.
func (t *Traffic) overdueAfter() (silence int64, isScheduled bool) {
	period := t.Period()
	if period == 0 {
		return 0, false
	}
	// A weekend before the first run has shown nothing about the schedule.
	p := Profile{FirstSeen: t.Runs.Cycles[len(t.Runs.Cycles)-1].Start, Activity: t.Runs}
	silence = p.expectRun(t.WrittenAt).Critical
	if period < day/2 { // a frequent job writes nothing when it has no input, which its schedule does not show
		silence = max(silence, t.LongestPause()+allowedDelay(period))
	}
	return silence, true
}

// IsValid reports whether a decoded baseline is within the limits on which the methods rely.
func (t *Traffic) IsValid() bool {
	hasHours := len(t.Rates.Hours) == 0 || len(t.Rates.Hours) == 2*keptHours
	hasTimes := t.WatchedSince > 0 && t.ReadAt >= t.WatchedSince && t.Rates.Hour >= 0 && t.Rates.Pending.Start >= 0 && t.Rates.Start >= 0
	return hasHours && hasTimes && len(t.Runs.Cycles) <= maxCycles && len(t.Runs.Breaks) <= maxBreaks
}

// Rate returns the messages per second in the last window, or since the first reading until a window has ended. It is 0 if the topic
// has been silent for as long, and -1 before the second reading.
func (t *Traffic) Rate() float64 {
	switch last := t.Rates.Pending; {
	case t.ReadAt == t.WatchedSince:
		return -1
	case t.WrittenAt == 0 || t.ReadAt-t.WrittenAt >= window:
		return 0
	case last.Rate == 0 || t.ReadAt-last.End > window:
		return float64(t.Smoothed)
	default:
		return float64(last.Rate)
	}
}
