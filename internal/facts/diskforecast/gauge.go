package diskforecast

// level is how much attention a disk needs.
type level int8

const (
	calm level = iota
	early
	urgent
)

// These are fractions of the disk.
const (
	// practicallyFull leaves less than a routine event takes, such as a compaction or a new replica.
	practicallyFull = 0.98
	nearlyFull      = 0.95
	// mostlyFull is the usage below which a slow trend is not worth a warning.
	mostlyFull = 0.7
	halfFull   = 0.5
	// A fall of at least tooth between two readings is a tooth of the sawtooth, and a fall of cleanup is an operator's work. So is a
	// fall of receded on a disk that is urgent, if that is far more than a tooth.
	tooth   = 0.002
	receded = 0.1
	cleanup = 0.3
	// enlarged is the factor by which a volume's size must grow to count as resized. Some file systems vary their size slightly.
	enlarged = 1.05
)

const (
	// urgentWithin leaves half an hour to act, even if the forecast is only renewed at the peaks of the sawtooth.
	urgentWithin = hour
	// shortWindow covers two runs of retention.
	shortWindow = 10 * minute
	// imminent replaces urgentWithin until the history covers shortWindow, because until then any tooth looks like a trend. It only
	// applies once retention has had its turn.
	imminent = 3 * minute
	// risingFor is how long growth must continue to be more than a step, such as a file that was copied.
	risingFor = 3 * minute
	// racingWithin is the forecast below which the topics are listed continuously.
	racingWithin = 2 * urgentWithin
	// A level outlasts its last evidence by these times, or by two teeth of the sawtooth, up to longestHold.
	urgentHold  = 15 * minute
	longestHold = 2 * hour
	earlyHold   = hour
)

// gauge follows one resource of a disk: its space or its inodes. Its history takes under 2 KiB.
type gauge struct {
	minutes, hours series
	began, now     int64
	total          int64
	used           float64

	// lastRate is the growth per millisecond since the previous reading.
	lastRate float64
	teeth    teeth
	// lastFall is when usage last fell, or the history began.
	lastFall int64
	// until is when each level ends without new evidence.
	until [urgent + 1]int64
	// since and peak describe the time for which the level has not been calm.
	since int64
	peak  float64
	// fullAt is the last forecast, or 0, and forecastAt is when it was made.
	fullAt, forecastAt int64
	// hasTrend is set if the peaks alone would justify a warning, and isRacing if they would soon justify a page.
	hasTrend, isRacing bool
}

// observe takes a reading. contents is nil for a resource whose users are not followed.
func (g *gauge) observe(now, total, available int64, contents *survey) {
	used := max(1-float64(available)/float64(total), 1e-6)
	g.noteFall(now, total, used)
	if g.now != 0 && now > g.now {
		g.lastRate = (used - g.used) / float64(now-g.now)
	}
	g.now = now
	g.total = total
	g.used = used
	g.minutes.add(now, used)
	g.hours.add(now, used)

	wasCalm := g.since == 0
	found, fullIn := g.assess(contents)
	if found == early { // a disk that keeps filling has not recovered
		found = max(found, g.level())
	}
	twoTeeth := min(2*g.teeth.period(), longestHold)
	if found >= early {
		g.until[early] = now + max(earlyHold, twoTeeth)
	}
	if found == urgent {
		g.until[urgent] = now + max(urgentHold, twoTeeth)
	}
	switch {
	case fullIn != never:
		g.fullAt = now + int64(fullIn)
		g.forecastAt = now
	case now-g.forecastAt > retentionCycle || now > g.fullAt:
		g.fullAt = 0
	}
	switch {
	case g.level() == calm:
		g.since = 0
	case wasCalm:
		g.since = now
		g.peak = used
	default:
		g.peak = max(g.peak, used)
	}
}

// noteFall handles a reading that is lower than the previous one, which is either the sawtooth or a repair.
func (g *gauge) noteFall(now, total int64, used float64) {
	fall, isUrgent := g.used-used, g.level() == urgent
	hasReceded := isUrgent && fall >= max(receded, 2*g.teeth.height())
	isNew := float64(total) > enlarged*float64(g.total) || now < g.now
	if fall >= tooth && fall < cleanup && !isNew {
		g.lastFall = now
		g.teeth.add(now, fall)
	}
	if !isNew && !hasReceded && fall < cleanup {
		return
	}
	// The old peaks would hide new growth.
	fresh := gauge{minutes: newSeries(minute, 4*hour), hours: newSeries(hour, 8*day), began: now, lastFall: now, teeth: g.teeth}
	if isUrgent && !isNew && used > halfFull { // it may be a tooth that is larger than all before it
		fresh.until[urgent] = max(g.until[urgent], now+urgentHold)
		fresh.since = g.since
		fresh.peak = used
	}
	*g = fresh
}

func (g *gauge) level() level {
	switch {
	case g.now < g.until[urgent]:
		return urgent
	case g.now < g.until[early]:
		return early
	}
	return calm
}

// assess returns the level that the present reading justifies, and the milliseconds until the disk is full.
func (g *gauge) assess(contents *survey) (found level, fullIn float64) {
	found, fullIn = g.assessFastGrowth(contents)
	g.hasTrend = g.isRacing
	if found == calm {
		found, fullIn = g.assessSlowGrowth(contents)
	}
	switch {
	case g.used >= practicallyFull:
		found = urgent
	case g.used >= nearlyFull:
		found = max(found, early)
	}
	return found, fullIn
}

func (g *gauge) assessFastGrowth(contents *survey) (level, float64) {
	age := (g.now/minute - g.began/minute) * minute
	rate := g.minutes.trend(g.used, min(shortWindow, age), hour)
	latestRate := max(rate, g.minutes.trend(g.used, min(risingFor+minute, age), 3*hour), g.surge())
	g.isRacing = g.timeLeft(latestRate) <= racingWithin
	if contents.hasRates(g.now, maxListingGap) { // which confirm a trend sooner
		rate = latestRate
	}
	if !g.isRacing || !g.isRising(rate/2) {
		return calm, never
	}
	isYoung := age <= shortWindow
	fullIn := max(g.timeLeft(rate), contents.timeLeft(g, min(rate, g.lastRate)))
	switch {
	case fullIn <= imminent && g.now-g.lastFall > retentionCycle:
		return urgent, fullIn
	case fullIn > urgentWithin || contents.isStarting(g.now, maxListingGap):
		return calm, never
	case !isYoung || fullIn <= shortWindow && contents.fillsUnchecked(g, shortWindow): // which cannot wait for more history
		return urgent, fullIn
	case contents.hasRates(g.now, maxListingGap):
		return early, fullIn
	}
	return calm, never
}

// surge returns by how much usage has recently grown faster than at any time in the hour before. It shows a trend that begins in a
// dip of the sawtooth.
func (g *gauge) surge() float64 {
	recent := (g.growth(minute) + g.growth(2*minute) + g.growth(3*minute)) / 3
	if g.now-g.began < hour || g.timeLeft(recent) > racingWithin {
		return 0
	}
	var usual float64
	for ago := int64(2 * shortWindow); ago <= hour; ago += minute {
		usual = max(usual, g.growth(ago))
	}
	return recent - usual
}

// growth returns the rate of growth in the minute that lies the given time back, or 0 if that is unknown.
func (g *gauge) growth(ago int64) float64 {
	before, after := g.minutes.at(ago+minute), g.minutes.at(ago)
	if before == 0 || after == 0 {
		return 0
	}
	return (after - before) / minute
}

// isRising reports whether usage is growing at least at the given rate, and has done so for risingFor. Retention may interrupt that.
func (g *gauge) isRising(rate float64) bool {
	var rising int64
	for ago := int64(minute); ago <= risingFor+minute; ago += minute {
		if g.growth(ago) >= rate {
			rising += minute
		}
	}
	return rising >= risingFor && g.lastRate >= rate
}

func (g *gauge) assessSlowGrowth(contents *survey) (level, float64) {
	// A disk that has been this full before is following its daily or weekly cycle.
	if g.used < mostlyFull || g.used < nearlyFull && g.used <= g.hours.peak(12*hour, 8*day) {
		return calm, never
	}
	ofHour := g.minutes.trend(g.used, hour, 3*hour)
	ofDay := g.hours.trend(g.used, day, 7*day)
	for _, t := range [...]struct{ rate, recentRate, continuing, within float64 }{
		{ofHour, g.minutes.trend(g.used, shortWindow, hour), min(ofHour, g.lastRate), 6 * hour},
		{ofDay, ofHour, ofDay, 2 * day}, // it includes growth in steps, which no listing shows as a rate
	} {
		hasStopped := t.recentRate < t.rate/2
		if hasStopped || g.timeLeft(t.rate) > t.within {
			continue
		}
		g.hasTrend = true
		fullIn := max(g.timeLeft(t.rate), contents.timeLeft(g, t.continuing))
		if fullIn <= t.within && !contents.isStarting(g.now, maxSurveyAge) {
			return early, fullIn
		}
	}
	return calm, never
}

// timeLeft returns the milliseconds until the disk is full at a constant rate.
func (g *gauge) timeLeft(rate float64) float64 {
	if rate <= 0 {
		return never
	}
	return (1 - g.used) / rate
}

// trendFullAt returns when the disk is full if its daily peak keeps rising as it has for a week, or 0 unless that is within four weeks.
// A whole week cancels the weekly cycle, and the last two days show that retention has not leveled the growth off.
func (g *gauge) trendFullAt() int64 {
	peakOfDay := func(ago int64) float64 { return g.hours.peak(ago, ago+day-hour) }
	today, weekAgo := peakOfDay(0), peakOfDay(7*day)
	rate := (today - weekAgo) / (7 * day)
	if weekAgo == 0 || rate <= 0 || today-peakOfDay(2*day) < rate*day {
		return 0
	}
	if left := (1 - today) / rate; left <= 28*day {
		return g.now + int64(left)
	}
	return 0
}
