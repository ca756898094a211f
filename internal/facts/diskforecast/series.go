package diskforecast

// series holds the highest usage in each of the most recent intervals of equal length. Usage is a fraction of the disk, and 0 marks an
// interval without a reading.
type series struct {
	step   int64
	peaks  []float32
	newest int64 // the number of the latest interval since the epoch
}

func newSeries(step, span int64) series {
	return series{step: step, peaks: make([]float32, span/step+1)}
}

func (s *series) add(now int64, used float64) {
	n := now / s.step
	size := int64(len(s.peaks))
	if n < s.newest { // the clock was set back
		clear(s.peaks)
	}
	for skipped := max(s.newest+1, n-size+1); skipped <= n; skipped++ {
		s.peaks[skipped%size] = 0
	}
	s.newest = n
	s.peaks[n%size] = max(s.peaks[n%size], float32(used))
}

// at returns the peak of the interval that lies the given time before the latest one.
func (s *series) at(ago int64) float64 {
	back := ago / s.step
	size := int64(len(s.peaks))
	if back >= size || back > s.newest {
		return 0
	}
	return float64(s.peaks[(s.newest-back)%size])
}

// peak returns the highest usage between two ages.
func (s *series) peak(youngest, oldest int64) (highest float64) {
	for ago := youngest; ago <= oldest; ago += s.step {
		highest = max(highest, s.at(ago))
	}
	return highest
}

// trend returns the growth per millisecond from the peak of an earlier period to the given usage, or 0. That period ended a window ago,
// and is long enough to contain a peak of the disk's cycle.
func (s *series) trend(used float64, window, period int64) float64 {
	if window <= 0 {
		return 0
	}
	earlier := s.peak(window, window+period)
	growth := used - earlier
	if earlier == 0 || growth <= 0 {
		return 0
	}
	// On a disk that was nearly flat, the exact time of the peak is noise.
	ago := window
	for s.at(ago) < earlier-growth/4 || s.at(ago) == 0 {
		ago += s.step
	}
	return growth / float64(ago)
}
