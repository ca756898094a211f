package baseline

// This file lists a topic's past write rates for charts. No rule depends on it.

// recentMinutes is the length of Rates.Recent.
const recentMinutes = 60

// RateRange is the lowest and the highest write rate in a period, in messages per second. Both are rounded to steps of 9%.
type RateRange struct {
	From, Until int64
	Low, High   float32
}

// nearestMinute returns the number of the minute since 1970 whose start is closest to a time.
func nearestMinute(at int64) int64 { return (at + minute/2) / minute }

// remember adds a window that follows r.Pending to the recent minutes.
func (r *Rates) remember(w Window) {
	if r.Recent == nil {
		r.Recent = new([recentMinutes]level)
	}
	first, end := nearestMinute(w.Start), nearestMinute(w.End)
	for m := max(nearestMinute(r.Pending.End), end-recentMinutes, 0); m < end; m++ {
		r.Recent[m%recentMinutes] = unknownLevel
		if m >= first {
			r.Recent[m%recentMinutes] = levelOf(w.Rate)
		}
	}
}

// Minutes returns the rate in each measured minute of the hour before the last window ended, oldest first. Low equals High.
func (r *Rates) Minutes() (all []RateRange) {
	end := nearestMinute(r.Pending.End)
	for m := max(end-recentMinutes, 0); r.Recent != nil && m < end; m++ {
		if l := r.Recent[m%recentMinutes]; l != unknownLevel {
			all = append(all, RateRange{m * minute, min((m+1)*minute, r.Pending.End), rateOf(l), rateOf(l)})
		}
	}
	return all
}

// HourlyRanges returns the range in each hour of the last week that has been learned, oldest first.
func (t *Traffic) HourlyRanges() (all []RateRange) {
	r := &t.Rates
	for h := r.Hour - keptHours + 1; h <= r.Hour; h++ {
		from, until := max(h*hour, t.WatchedSince), min((h+1)*hour, r.Pending.Start)
		if low, high := r.levels(h); low != unknownLevel && from < until {
			all = append(all, RateRange{from, until, rateOf(low), rateOf(high)})
		}
	}
	return all
}

// UsualLows returns UsualLow for each hour of the day up to now for which it is known, oldest first. Low equals High.
func (r *Rates) UsualLows(now int64) (all []RateRange) {
	for h := now/hour - 23; h <= now/hour; h++ {
		if rate, isKnown := r.UsualLow(h * hour); isKnown {
			all = append(all, RateRange{h * hour, min((h+1)*hour, now), rate, rate})
		}
	}
	return all
}
