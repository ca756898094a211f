package baseline

import (
	"math"
	"slices"
)

const (
	// window is the shortest time over which a rate is measured.
	window = 2 * minute
	// keptHours reaches the hours around the same time last week.
	keptHours = 7*24 + 3
	// minWindowMessages is the number of messages that a window must usually have for their absence not to be chance.
	minWindowMessages = 50
	// A drop is a rate below the lowest usual one divided by dropFactor, and a surge one above surgeFactor times the highest.
	dropFactor  = 4
	surgeFactor = 5
	// minRecoveredReadings in a row show that a drop is over. One burst of the remaining producers reaches fewer.
	minRecoveredReadings = 3
	// minSurge is the lowest rate of a surge, in messages per second.
	minSurge = 10
	// minWindows is the number of windows that must have been learned before any is unusual.
	minWindows = 2
	// settledAfter is how long a topic must have been watched for its rate not to be one burst. It is pauseFactor times as long as the
	// two windows after which a shift lasts.
	settledAfter = pauseFactor * 2 * window
	// spreadPeriod is the time over which a topic's usual number of written partitions is counted. Idle partitions are reported after
	// two windows, which is pauseFactor times as long.
	spreadPeriod = 2 * window / pauseFactor
	// messagesPerPartition is the number of messages per partition at which random keys miss none of them.
	messagesPerPartition = 20
)

// Rates holds the range of a topic's write rate in each hour of the last week.
type Rates struct {
	// Start is when the open window began, or 0, and Messages counts its messages.
	Start    int64 `cbor:"1,keyasint,omitempty"`
	Messages int64 `cbor:"2,keyasint,omitempty"`
	// Pending is the last window. It is learned only after the next, because a shift may have begun within it.
	Pending Window `cbor:"3,keyasint,omitempty"`
	// Hours is a ring with the lowest and the highest level of each hour, up to Hour since 1970. It is empty until the first write.
	Hours []byte `cbor:"4,keyasint,omitempty"`
	Hour  int64  `cbor:"5,keyasint,omitempty"`
	// LeastSpread is as in Window, for the open window. Spreads holds the lowest in the hour Hour and in the hour before it, or 0.
	LeastSpread int32    `cbor:"6,keyasint,omitempty"`
	Spreads     [2]int32 `cbor:"11,keyasint"`
	Learned     int32    `cbor:"8,keyasint,omitempty"` // counts the windows, up to minWindows
	Shift       Shift    `cbor:"9,keyasint,omitempty"`
	// ShiftsEnded holds when the last two shifts that lasted ended, newest first.
	ShiftsEnded [2]int64 `cbor:"10,keyasint"`
	// Recent is a ring with the level of each minute up to the end of Pending. It is not stored, and is nil until a window has ended.
	Recent *[recentMinutes]level `cbor:"-"`
	// HasRecovered is set if a drop is over, although no whole window shows that yet. RecoveredReadings counts the latest readings
	// whose rate would end it. Neither is stored.
	HasRecovered      bool  `cbor:"-"`
	RecoveredReadings int32 `cbor:"-"`
}

// Window is the traffic from Start to End. Rate is in messages per second, and Spread counts the partitions that were written.
type Window struct {
	Start  int64   `cbor:"1,keyasint,omitempty"`
	End    int64   `cbor:"2,keyasint,omitempty"`
	Rate   float32 `cbor:"3,keyasint,omitempty"`
	Spread int32   `cbor:"4,keyasint,omitempty"`
	// LeastSpread is the lowest number of partitions that were written within spreadPeriod, or 0 if there were no messages. For
	// messages without a key it varies, because producers stick to a random partition for a while (KIP-794).
	LeastSpread int32 `cbor:"5,keyasint,omitempty"`
}

// ShiftKind says how a topic's traffic differs from its normal.
type ShiftKind uint8

// These are the kinds. They are stored.
const (
	Dropped ShiftKind = iota + 1
	Surged
	Narrowed // it reaches fewer partitions
)

// Shift is a sudden change of a topic's traffic that has not ended. The zero value is none.
type Shift struct {
	Kind ShiftKind `cbor:"1,keyasint,omitempty"`
	// It began between From and Until, and shows in every window from Since on, of which there are Windows.
	From    int64 `cbor:"2,keyasint,omitempty"`
	Since   int64 `cbor:"3,keyasint,omitempty"`
	Until   int64 `cbor:"4,keyasint,omitempty"`
	Windows int32 `cbor:"5,keyasint,omitempty"`
	// Usual is the nearest usual rate or, for Narrowed, the lowest usual number of partitions.
	Usual float32 `cbor:"6,keyasint,omitempty"`
}

// Lasts reports whether the shift has outlasted a rolling restart of the producers, or a flush of their backlog.
func (s Shift) Lasts() bool { return s.Windows >= 2 }

// isEndedBy reports whether a rate is high enough to end a drop.
func (s Shift) isEndedBy(rate float32) bool { return rate >= s.Usual/2 }

// MayEndBurst reports whether a drop to the given rate may be a return to normal, because the topic has been watched only during a
// burst. A burst is ordinary up to surgeFactor times the normal rate, so a drop by twice that factor is reported regardless.
func (s Shift) MayEndBurst(watchedSince int64, rate float64) bool {
	return s.Since-watchedSince < settledAfter && rate >= float64(s.Usual)/(2*surgeFactor)
}

// level is a rate on a logarithmic scale, with steps of 9% from one message per hour.
type level = byte

const (
	unknownLevel level = iota
	silentLevel
	lowestLevel
	stepsPerDoubling = 8
)

func levelOf(rate float32) level {
	if rate <= 0 {
		return silentLevel
	}
	steps := math.Round(stepsPerDoubling * math.Log2(float64(rate)*hour/second))
	return lowestLevel + level(min(max(steps, 0), math.MaxUint8-float64(lowestLevel)))
}

func rateOf(l level) float32 {
	if l < lowestLevel {
		return 0
	}
	return float32(math.Exp2(float64(l-lowestLevel)/stepsPerDoubling) * second / hour)
}

// add counts the messages since the previous reading. filledSince is as in Traffic.
func (r *Rates) add(previous int64, reading Reading, filledSince int64) {
	if r.Hours == nil {
		if reading.Messages > 0 {
			r.begin(reading.At, filledSince)
		}
		return // the first write may have come at the end of the interval
	}
	if r.Start == 0 {
		r.Start = previous
	}
	r.Messages += reading.Messages
	r.followRecovery(reading.Messages, reading.At-previous)
	if reading.Messages > 0 && reading.At-r.Start >= spreadPeriod {
		r.LeastSpread = lowerSpread(r.LeastSpread, reading.Spread(min(previous, reading.At-spreadPeriod)))
	}
	if reading.At-r.Start < window {
		return
	}
	w := Window{Start: r.Start, End: reading.At, Rate: float32(r.Messages) * second / float32(reading.At-r.Start)}
	w.LeastSpread = r.LeastSpread
	if r.Messages > 0 {
		w.Spread = reading.Spread(r.Start)
	}
	r.follow(w)
	r.HasRecovered = r.RecoveredReadings >= minRecoveredReadings
	r.learn(r.Pending)
	r.remember(w)
	r.Pending, r.Start, r.Messages, r.LeastSpread = w, reading.At, 0, 0
}

func (r *Rates) followRecovery(messages, elapsed int64) {
	if r.Shift.Kind == Dropped && r.Shift.isEndedBy(float32(messages)*second/float32(elapsed)) {
		r.RecoveredReadings++
	} else {
		r.RecoveredReadings = 0
	}
	r.HasRecovered = r.Shift.Kind == Dropped && (r.HasRecovered || r.RecoveredReadings >= minRecoveredReadings)
}

// lowerSpread returns the lower of two numbers of partitions, of which 0 is unknown.
func lowerSpread(a, b int32) int32 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// begin creates the hours at the first write. A topic that had older messages was silent until then.
func (r *Rates) begin(at, filledSince int64) {
	r.Hours, r.Hour = make([]byte, 2*keptHours), at/hour
	for h := max(filledSince/hour, r.Hour-keptHours+1); at-filledSince >= 2*window && h <= r.Hour; h++ {
		slot := r.slot(h)
		slot[0], slot[1] = silentLevel, silentLevel
	}
}

// Skip discards the open window.
func (r *Rates) Skip() { r.Start, r.Messages, r.LeastSpread = 0, 0, 0 }

func (r *Rates) slot(h int64) []byte { return r.Hours[2*(h%keptHours):][:2] }

// levels returns the lowest and the highest level of an hour since 1970.
func (r *Rates) levels(h int64) (low, high level) {
	if r.Hours == nil || h < 0 || h > r.Hour || h <= r.Hour-keptHours {
		return unknownLevel, unknownLevel
	}
	return r.slot(h)[0], r.slot(h)[1]
}

func (r *Rates) learn(w Window) {
	h := w.Start / hour
	if w.Start == 0 || h < r.Hour {
		return
	}
	for next := max(r.Hour+1, h-keptHours+1); next <= h; next++ {
		clear(r.slot(next))
	}
	if h > r.Hour {
		r.Spreads = [2]int32{0, r.Spreads[0]}
	}
	r.Spreads[0] = lowerSpread(r.Spreads[0], w.LeastSpread)
	r.Hour, r.Learned = h, min(r.Learned+1, minWindows)
	slot, l := r.slot(h), levelOf(w.Rate)
	if slot[0] == unknownLevel || l < slot[0] {
		slot[0] = l
	}
	slot[1] = max(slot[1], l)
}

// lowestIn returns the lowest level in a range of hours, or unknownLevel.
func (r *Rates) lowestIn(first, last int64) (lowest level) {
	for h := first; h <= last; h++ {
		if low, _ := r.levels(h); low != unknownLevel && (lowest == unknownLevel || low < lowest) {
			lowest = low
		}
	}
	return lowest
}

// onEarlierDays returns the lowest usual level at this time of day, and the number of days that it rests on. It is the median of the
// days, so that one outage has no effect, but no higher than a week ago, which has the weekends. The adjacent hours count too, because
// schedules slip and daylight saving time moves them.
func (r *Rates) onEarlierDays(at int64) (usual level, days int, knowsLastWeek bool) {
	var buffer [7]level
	known := buffer[:0]
	var lastWeek level
	for ago := int64(1); ago <= 7; ago++ {
		h := at/hour - 24*ago
		if lastWeek = r.lowestIn(h-1, h+1); lastWeek != unknownLevel {
			known = append(known, lastWeek)
		}
	}
	if len(known) == 0 {
		return unknownLevel, 0, false
	}
	slices.Sort(known)
	usual = known[(len(known)-1)/2]
	if lastWeek != unknownLevel {
		usual = min(usual, lastWeek)
	}
	return usual, len(known), lastWeek != unknownLevel
}

// UsualLow returns the lowest rate that is usual at a time of the day and the week, and reports whether any earlier day shows that.
func (r *Rates) UsualLow(at int64) (rate float32, isKnown bool) {
	usual, days, _ := r.onEarlierDays(at)
	return rateOf(usual), days > 0
}

func isSubstantial(rate float32) bool { return rate*window >= minWindowMessages*second }

// expectsMessages reports whether the topic has had messages in every window around this time on earlier days.
func (r *Rates) expectsMessages(at int64) bool {
	usual, days, knowsLastWeek := r.onEarlierDays(at)
	mayBeWeekend := mayStartWeekend(at) || mayStartWeekend(at-day)
	hasDropped := r.Shift.Kind == Dropped && r.Shift.Lasts()
	isKnown := days >= 2 && (knowsLastWeek || !mayBeWeekend)
	return hasDropped || isKnown && isSubstantial(rateOf(usual))
}

// wasSilentLastWeek reports whether the topic was silent for an hour around this time a week ago. It looks back two hours, because
// the hour in which the writes resumed was not silent, and they may be an hour later this week.
func (r *Rates) wasSilentLastWeek(at int64) bool {
	lastWeek := (at - week) / hour
	for h := lastWeek - 2; h <= lastWeek+1; h++ {
		if _, high := r.levels(h); high == silentLevel {
			return true
		}
	}
	return false
}

// follow begins, continues or ends a shift.
func (r *Rates) follow(w Window) {
	s := &r.Shift
	if s.Kind != 0 && r.continues(w) {
		s.Windows++
		return
	}
	if s.Lasts() {
		r.ShiftsEnded = [2]int64{w.End, r.ShiftsEnded[0]}
	}
	*s = Shift{}
	if isHabit := w.End-r.ShiftsEnded[1] < RetiredAfter; isHabit || r.Learned < minWindows {
		return
	}
	if kind, usual := r.classify(w); kind != 0 {
		*s = Shift{Kind: kind, From: max(r.Pending.Start, w.Start-2*window), Since: w.Start, Until: w.End, Windows: 1, Usual: usual}
	}
}

// classify compares a window with the earlier days and with the last hours. A shift differs from both, so neither the evening nor a
// gradual trend is one.
func (r *Rates) classify(w Window) (kind ShiftKind, usual float32) {
	recent := rateOf(r.lowestIn(r.Hour-1, r.Hour))
	if !isSubstantial(recent) {
		return 0, 0
	}
	earlier, isKnown := r.UsualLow(w.Start)
	if !isKnown {
		earlier = rateOf(r.lowestIn(r.Hour-24, r.Hour))
	}
	low, high := min(recent, earlier), rateOf(slices.Max(r.Hours))
	spread := float32(lowerSpread(r.Spreads[0], r.Spreads[1]))
	// Whether the spread means anything must not depend on the window's own rate, because the writes that idle partitions have lost
	// would then hide them. The usual spread is from the last hours, so it does not apply at a time that is usually much quieter.
	usuallyReachesAll := low*window >= messagesPerPartition*spread*second && low >= recent/dropFactor
	switch {
	case isSubstantial(low) && w.Rate < low/dropFactor:
		return Dropped, low
	case w.Rate > max(minSurge, surgeFactor*high):
		return Surged, high
	case usuallyReachesAll && isNarrow(w.Spread, spread):
		return Narrowed, spread
	}
	return 0, 0
}

// isNarrow reports whether a quarter of the usual partitions were not written, which one leader in four would cause.
func isNarrow(spread int32, usual float32) bool { return spread > 0 && float32(spread) <= 0.75*usual }

// continues reports whether a window still shows the shift. After a day, the new traffic is the normal.
func (r *Rates) continues(w Window) bool {
	s := &r.Shift
	if w.End-s.Since >= FadeAfter {
		return false
	}
	switch s.Kind {
	case Dropped:
		if earlier, isKnown := r.UsualLow(w.Start); isKnown && s.Lasts() && w.Rate >= earlier && earlier > 0 {
			return false
		}
		return !s.isEndedBy(w.Rate)
	case Surged:
		return w.Rate > 2*s.Usual
	}
	return isNarrow(w.Spread, s.Usual)
}
