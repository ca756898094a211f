package baseline

const (
	// lagTolerance is the additional time lag with which a group still counts as being at its usual lag.
	lagTolerance = minute
	// A constant lag becomes usual after steadyAfter. If it replaces a lower usual lag, it must last for raiseAfter, so
	// that a slow degradation does not drag the baseline along.
	steadyAfter = 15 * minute
	raiseAfter  = day
	// GrowthLimit is how far a group's time lag may exceed anything usual before that is critical.
	GrowthLimit = hour
)

// TimeLag tracks a group's time lag at its commits.
type TimeLag struct {
	// Last is the latest time lag, as of LastAt. The lag has been close to Level since LevelSince.
	Last       int32 `cbor:"3,keyasint,omitempty"`
	Level      int32 `cbor:"5,keyasint,omitempty"`
	LastAt     int64 `cbor:"4,keyasint,omitempty"`
	LevelSince int64 `cbor:"6,keyasint,omitempty"`
	// Peak is the highest lag since the group was last at its usual lag, which was at UsualAt. It is -1 if a stall, a
	// rewind or slower consumption has added to the lag.
	UsualAt int64 `cbor:"8,keyasint,omitempty"`
	Peak    int32 `cbor:"7,keyasint,omitempty"`
	// Peaks holds the highest peak from which the group recovered on each of the last days, indexed by the day's number.
	// A peak is negative, and so not usual, if it has grown for the second day in a row.
	Peaks [7]int32 `cbor:"9,keyasint"`
	// Usual is the usual time lag if IsSteady is set, and otherwise the lowest time lag so far.
	Usual    int32 `cbor:"1,keyasint,omitempty"`
	IsSteady bool  `cbor:"2,keyasint,omitempty"`
}

func (t *TimeLag) add(at, lag int64) {
	if at <= t.LastAt {
		return
	}
	for d := max(t.LastAt/day+1, at/day-6); d <= at/day; d++ {
		t.Peaks[d%7] = 0
	}
	t.followLevel(at, lag)
	followsStall := at-t.LastAt > stallWarning && lag-int64(t.Last) > stallWarning
	followsRewind := lag-int64(t.Last) > at-t.LastAt+stallWarning // otherwise, a lag cannot grow faster than time passes
	switch {
	case lag <= int64(t.Usual)+lagTolerance:
		if t.Peak > 0 && at-t.UsualAt < day {
			t.addPeak(at / day)
		}
		t.Peak, t.UsualAt = 0, at
	case followsStall || followsRewind:
		t.Peak = -1
	case t.Peak >= 0:
		t.Peak = max(t.Peak, pack(lag))
	}
	t.Last, t.LastAt = pack(lag), at
}

// addPeak records the peak from which the group has just recovered.
func (t *TimeLag) addPeak(today int64) {
	on := func(daysAgo int64) int64 { peak := int64(t.Peaks[(today+7-daysAgo)%7]); return max(peak, -peak) }
	hasGrown := func(from, to int64) bool { return to > from*11/10 }
	peak := max(on(0), int64(t.Peak))
	if isDegrading := on(1) > 0 && hasGrown(on(2), on(1)) && hasGrown(on(1), peak); isDegrading {
		peak = -peak
	}
	t.Peaks[today%7] = int32(peak)
}

// followLevel updates the usual time lag.
func (t *TimeLag) followLevel(at, lag int64) {
	if level := int64(t.Level); t.LastAt == 0 || !isNear(lag, level, 15*second+level/20) {
		t.Level, t.LevelSince = pack(lag), at
	}
	needed := int64(steadyAfter)
	switch {
	case t.IsSteady && t.Level > t.Usual:
		needed = raiseAfter
	case t.Level <= lagTolerance: // keeping up is never a fault, and protects a young group from learning one
		needed = EstablishedAfter
	}
	switch {
	case at-t.LevelSince >= needed:
		t.Usual, t.IsSteady = t.Level, true
	case !t.IsSteady && (t.LastAt == 0 || lag < int64(t.Usual)):
		t.Usual = pack(lag)
	}
}

// steady returns the usual time lag, or 0 if it is unknown.
func (t *TimeLag) steady() int64 {
	if t.IsSteady {
		return int64(t.Usual)
	}
	return 0
}

// Highest returns the highest time lag that is usual: the constant lag, or a daily peak from which the group recovers.
func (t *TimeLag) Highest() int64 {
	peaks := t.Peaks
	return max(t.steady(), typical(peaks[:]))
}

// Limits returns the time lags from which a lag that is not shrinking is a warning and is critical. The warning limit is 0
// for a group that usually has no lag to speak of.
func (t *TimeLag) Limits() (warning, critical int64) {
	highest := t.Highest()
	if highest > lagTolerance {
		warning = highest*5/4 + lagTolerance
	}
	if t.LastAt == 0 {
		return warning, Never
	}
	return warning, max(highest, int64(t.Usual)) + GrowthLimit
}
