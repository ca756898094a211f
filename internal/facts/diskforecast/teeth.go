package diskforecast

// longestTooth is the longest time between two falls in usage that belong to one sawtooth.
const longestTooth = 3 * hour

// teeth describes the sawtooth that retention has caused on the last two days on which it did.
type teeth struct {
	lastAt int64
	// periods holds each day's longest time between two falls in usage, and heights its largest fall.
	periods [2]int64
	heights [2]float64
}

// add takes a fall in usage. Small teeth between the large ones do not shorten the period.
func (t *teeth) add(now int64, height float64) {
	if height < t.height()/2 && now-t.lastAt < day {
		return
	}
	if now/day != t.lastAt/day {
		t.periods = [2]int64{0, t.periods[0]}
		t.heights = [2]float64{0, t.heights[0]}
	}
	if gap := now - t.lastAt; gap <= longestTooth {
		t.periods[0] = max(t.periods[0], gap)
	}
	t.heights[0] = max(t.heights[0], height)
	t.lastAt = now
}

func (t *teeth) period() int64   { return max(t.periods[0], t.periods[1]) }
func (t *teeth) height() float64 { return max(t.heights[0], t.heights[1]) }
