package baseline

import "slices"

const (
	// maxBreaks is enough for two weeks of a job that runs only during office hours.
	maxBreaks = 12
	// onDemandCycles is the number of irregular returns that make a habit. A person may start a consumer a few times.
	onDemandCycles = 5
)

// Habit returns Scheduled or OnDemand for a group that normally empties and returns, Commits for one that runs all the time, and
// Unknown otherwise.
func (a Activity) Habit(now int64) Habit {
	if a.Members > 0 {
		a.ActiveAt = now
	}
	if habit := a.cyclicHabit(); habit != Unknown || !a.isService() {
		return habit
	}
	return Commits
}

// cyclicHabit returns Scheduled or OnDemand for a group that normally empties and returns, and Unknown otherwise.
func (a *Activity) cyclicHabit() Habit {
	switch {
	case len(a.Cycles) == 0 || a.outgrewCycles():
		return Unknown
	case a.Period() > 0:
		// If messages never wait for long, the producers follow the schedule, and the group follows the producers.
		if wait := a.UsualWait(); 0 < wait && wait <= min(EstablishedAfter, a.Period()/60) {
			return OnDemand
		}
		return Scheduled
	case len(a.Cycles) >= onDemandCycles:
		return OnDemand
	}
	return Unknown
}

// Period returns the time between the starts of a scheduled job's runs, or 0 if the runs are not regular. It is the median
// of the last cycles, if most of them are within 10% of it.
func (a *Activity) Period() int64 {
	if len(a.Cycles) < 2 {
		return 0
	}
	var buffer [maxCycles]int32
	periods := buffer[:0]
	for _, c := range a.Cycles {
		periods = append(periods, c.Period)
	}
	slices.Sort(periods)
	median, regular, needed := int64(periods[(len(periods)-1)/2]), 0, 2
	for _, period := range periods {
		if isNear(int64(period), median, max(median/10, 10*second)) {
			regular++
		}
	}
	if median < hour/2 { // two short periods are easily equal by chance
		needed = 3
	}
	if regular < needed || 5*regular < 3*len(periods) {
		return 0
	}
	return median
}

// UsualWait returns how long messages usually wait for the next run.
func (a *Activity) UsualWait() int64 {
	var buffer [maxCycles]int32
	waits := buffer[:0]
	for _, c := range a.Cycles {
		if c.Wait > 0 {
			waits = append(waits, c.Wait)
		} else {
			waits = append(waits, c.Absence)
		}
	}
	return typical(waits)
}

// allowedDelay returns how late a scheduled job's run may be.
func allowedDelay(period int64) int64 { return max(period/6, minute) }

// dueAt returns the start of the scheduled run that should consume a message that has been waiting since the given time.
// pause is the usual time between that run and the previous one.
func (p *Profile) dueAt(waitingSince, period int64) (due, pause int64) {
	a := &p.Activity
	// A job may fix the offsets up to which it reads shortly before it joins.
	earliest, previous := waitingSince+minAbsence, a.RunStart
	for i, c := range a.Cycles {
		// A run that has made progress may have left the newest messages for the next run.
		isBefore := previous <= earliest || i == 0 && a.Progressed && c.Start <= earliest
		if isBefore && !isExtraRun(previous, a.Cycles[i:], period) {
			break
		}
		previous = c.Start
	}
	if previous > earliest && previous != a.RunStart { // the message is older than all known runs
		return waitingSince + period, period
	}
	runs := max(0, earliest-previous)/period + 1
	pause = max(period, p.usualBreak(previous, period))
	return previous + max(runs*period, pause), pause
}

// isExtraRun reports whether a run came early and off the schedule of the earlier runs, as a manual rerun does.
func isExtraRun(start int64, earlier []Cycle, period int64) bool {
	isInStep := func(c Cycle) bool { return (start-c.Start+period/10)%period <= period/5 }
	return start-earlier[0].Start < period*9/10 && !slices.ContainsFunc(earlier, isInStep)
}

// endedEarly reports whether a group that always runs for the same hours has stopped well before their end.
func (a *Activity) endedEarly() bool {
	usual := int64(a.Cycles[0].Period - a.Cycles[0].Absence)
	varies := slices.ContainsFunc(a.Cycles, func(c Cycle) bool { return !isNear(int64(c.Period-c.Absence), usual, usual/10) })
	return a.WasService && usual >= hour && !varies && a.ActiveAt-a.RunStart < usual*4/5
}

// usualBreak returns the time from the run at start to the next run, if the job usually takes a break at that time of the
// day or week, and 0 otherwise. One missed run is no habit, so a break must have occurred twice, unless it was a weekend
// or occurred on the only earlier day.
func (p *Profile) usualBreak(start, period int64) (length int64) {
	for _, repeatsAfter := range [...]int64{day, week} {
		matches, shortest := 0, int64(2*week)
		for _, b := range p.Activity.Breaks {
			isSameTime := b.Start < start && (start-b.Start+period/4)%repeatsAfter <= period/2
			if !isSameTime || period > repeatsAfter/2 {
				continue
			}
			matches, shortest = matches+1, min(shortest, int64(b.Period))
			wasWeekend := mayStartWeekend(b.Start+period) && isNear(int64(b.Period)-period, 2*day+6*hour, 18*hour)
			if wasWeekend && repeatsAfter == week || start-p.FirstSeen < 2*day {
				matches++
			}
		}
		if matches >= 2 {
			length = max(length, shortest)
		}
	}
	return length
}

// mayStartWeekend reports whether it is Friday evening or Saturday in some time zone at the given time.
func mayStartWeekend(at int64) bool {
	sinceFriday := (at - day) % week // Unix time began on a Thursday
	return 6*hour <= sinceFriday && sinceFriday < 2*day+12*hour
}
