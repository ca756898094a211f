package signals

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// Board holds the series of all brokers. It is not safe for concurrent use.
type Board map[kafka.NodeID]*subjectSeries

// subjectSeries holds one series per Definition.
type subjectSeries struct {
	series []series
	// lastReading is Reading.At of the last one.
	lastReading int64
}

// Add takes a broker's reading, with its time on this process's clock. It ignores a repeated reading, and unknown or invalid values.
func (b Board) Add(id kafka.NodeID, r *Reading, at int64) {
	if b[id] == nil {
		b[id] = &subjectSeries{series: make([]series, len(Definitions))}
	}
	of := b[id]
	if r.At == of.lastReading {
		return
	}
	of.lastReading = r.At
	for i := range Definitions {
		d := &Definitions[i]
		n := slices.IndexFunc(r.Values, func(v Value) bool { return v.Kind == d.Kind })
		if isValid := n >= 0 && r.Values[n].Value >= 0 && r.Values[n].Value < math.MaxInt64; isValid {
			of.series[i].add(d, at, r.Values[n])
		} else {
			of.series[i].interrupt()
		}
	}
}

// Status is the state of one signal.
type Status struct {
	*Definition
	// Level is the median of the last three measurements.
	Level Value
	// Usual is the signal's own normal value, and Others the median level of the other brokers. Each is nil if it is unknown.
	Usual, Others *float64
	// AbnormalSince is 0 unless the level is far above Usual. IsAboveOthers is the same comparison with Others.
	AbnormalSince int64
	IsAboveOthers bool
	Pressure      Pressure
	// History holds up to an hour, oldest first.
	History []Minute
}

// Of returns the current signals of a broker, in the order of their definitions.
func (b Board) Of(id kafka.NodeID, now int64) (all []Status) {
	for i := range Definitions {
		s := b.current(id, i, now)
		if s == nil {
			continue
		}
		status := Status{
			Definition: &Definitions[i], Level: s.level, AbnormalSince: s.abnormalSince, Pressure: s.pressure.Pressure,
			History: slices.Clone(s.minutes),
		}
		if usual, isKnown := s.usual(); isKnown {
			status.Usual = &usual
		}
		if others := b.levelsOfOthers(id, i, now); len(others) > 0 {
			status.Others = new(median(others))
			status.IsAboveOthers = len(s.recent) > 1 && s.level.Value >= status.threshold(*status.Others)
		}
		all = append(all, status)
	}
	return all
}

// NearestLimit returns the broker's signal with the most urgent Pressure, or "", at a far lower cost than Of. On a tie, open files win
// as the later signal, because running out of them stops the broker.
func (b Board) NearestLimit(id kafka.NodeID, now int64) (nearest Kind) {
	isUrgent := false
	for i := range Definitions {
		if s := b.current(id, i, now); s != nil && s.pressure.Since != 0 && (s.pressure.IsUrgent || !isUrgent) {
			nearest, isUrgent = Definitions[i].Kind, s.pressure.IsUrgent
		}
	}
	return nearest
}

// current returns a broker's series with the given index, or nil unless it has a current measurement.
func (b Board) current(id kafka.NodeID, index int, now int64) *series {
	if of := b[id]; of != nil && of.series[index].recent != nil && now-of.series[index].at <= MaxAge {
		return &of.series[index]
	}
	return nil
}

func (b Board) levelsOfOthers(id kafka.NodeID, index int, now int64) (levels []float64) {
	for other := range b {
		if s := b.current(other, index, now); s != nil && other != id {
			levels = append(levels, s.level.Value)
		}
	}
	return levels
}
