package signals

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
)

const (
	// factor is how many times its usual value, or the other brokers' value, a signal must reach to be abnormal.
	factor = 4
	// smoothing is the number of measurements whose median is judged, so that no single one counts.
	smoothing = 3
	// keptMinutes is the length of the history, and the number of normal minutes of which the usual value is the median.
	keptMinutes = 60
	// learningMinutes is the fewest minutes that yield a usual value.
	learningMinutes = 5
	// longestHold is when an abnormal value becomes the new normal.
	longestHold = 24 * hour
)

// Minute is the mean of a signal in the minute that begins at Start.
type Minute struct {
	Start int64
	Mean  float64
}

// series is the history of one signal of one subject, in under 2 KiB. The zero value is empty.
type series struct {
	at     int64   // of the last measurement
	recent []Value // the last measurements, without a gap
	// level is the median of recent.
	level Value

	// minutes ends with the current minute, which has count measurements so far. isTainted is set if one of them was abnormal.
	minutes   []Minute
	count     int
	isTainted bool
	// normal holds the means of the last minutes that were not tainted, so a fault does not move the usual value, however long it lasts.
	normal []float64
	// abnormalSince is 0 unless level is above the usual value.
	abnormalSince int64
	// risenAt is the first of the consecutive measurements that were above the usual value, or 0.
	risenAt int64

	pressure pressure
}

func (s *series) add(d *Definition, at int64, v Value) {
	if at < s.at-MaxAge { // the clock was set back
		*s = series{normal: s.normal}
	}
	at = max(at, s.at)
	if at-s.at > MaxAge {
		s.interrupt()
	}
	s.at, s.recent = at, append(s.recent[max(0, len(s.recent)-smoothing+1):], v)
	sorted := slices.Clone(s.recent)
	sorting.Func(sorted, func(a, b Value) int { return cmp.Compare(a.Value, b.Value) })
	s.level = sorted[(len(sorted)-1)/2]
	s.enterMinute(at)
	s.count++
	current := &s.minutes[len(s.minutes)-1]
	current.Mean += (v.Value - current.Mean) / float64(s.count)
	s.detect(d, v.Value)
	s.pressure.update(at, s.level, s.growth())
}

// interrupt forgets the present state, but not the past. After a gap, the measurements may be of another process.
func (s *series) interrupt() {
	s.recent, s.risenAt, s.abnormalSince, s.pressure = nil, 0, 0, pressure{}
}

// enterMinute completes the current minute if a later one has begun.
func (s *series) enterMinute(at int64) {
	start := at / minute * minute
	if n := len(s.minutes); n > 0 && s.minutes[n-1].Start == start {
		return
	} else if n > 0 && !s.isTainted {
		s.normal = append(s.normal[max(0, len(s.normal)-keptMinutes+1):], s.minutes[n-1].Mean)
	}
	for len(s.minutes) > 0 && s.minutes[0].Start <= start-keptMinutes*minute {
		s.minutes = s.minutes[1:]
	}
	s.minutes, s.count, s.isTainted = append(s.minutes, Minute{Start: start}), 0, false
}

// detect compares the signal with its own past.
func (s *series) detect(d *Definition, latest float64) {
	usual, isKnown := s.usual()
	if !isKnown {
		return
	}
	threshold := d.threshold(usual)
	if latest < threshold {
		s.risenAt = 0
	} else if s.risenAt == 0 {
		s.risenAt = s.at
	}
	// A signal near the threshold must not flap, and one whose usual value is near it must still recover.
	recovery := (usual + threshold) / 2
	switch {
	case s.abnormalSince == 0 && s.level.Value >= threshold && len(s.recent) > 1:
		s.abnormalSince = cmp.Or(s.risenAt, s.at)
	case s.level.Value < recovery:
		s.abnormalSince = 0
	case s.abnormalSince != 0 && s.at-s.abnormalSince >= longestHold:
		s.abnormalSince, s.risenAt, s.normal = 0, 0, nil
	}
	s.isTainted = s.isTainted || s.abnormalSince != 0 || s.risenAt != 0
}

// threshold returns the lowest value that is abnormal next to a normal one.
func (d *Definition) threshold(normal float64) float64 { return max(d.Floor, factor*normal) }

func (s *series) usual() (value float64, isKnown bool) {
	if len(s.normal) < learningMinutes {
		return 0, false
	}
	return median(s.normal), true
}

// growth returns the increase per millisecond if the signal has risen steadily in the last complete minutes and since, and otherwise 0.
// A single step, such as a new topic's files, is therefore no trend. Neither is a return to an earlier level, as after a restart.
func (s *series) growth() float64 {
	const steps = 3
	if len(s.minutes) < steps+2 {
		return 0
	}
	complete := s.minutes[len(s.minutes)-steps-2 : len(s.minutes)-1]
	first, last := complete[0], complete[steps]
	meanStep := (last.Mean - first.Mean) / steps
	isUnbroken := s.at-first.Start < (steps+2)*minute
	wasHigher := slices.ContainsFunc(s.minutes[:len(s.minutes)-1], func(m Minute) bool { return m.Mean > s.level.Value })
	if !isUnbroken || meanStep <= 0 || wasHigher {
		return 0
	}
	for i := range steps {
		if complete[i+1].Mean-complete[i].Mean < meanStep/2 {
			return 0
		}
	}
	return meanStep / minute
}

// median returns the upper median of at least one value, so that one idle broker of two does not make a third look high.
func median(values []float64) float64 {
	sorted := slices.Clone(values)
	slices.Sort(sorted)
	return sorted[len(sorted)/2]
}
