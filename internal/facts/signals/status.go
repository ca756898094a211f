package signals

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

// Minute is the mean of a signal in the minute that begins at Start.
type Minute struct {
	Start int64
	Mean  float64
}

// Status is the state of one signal.
type Status struct {
	*Definition
	// Level is the median of the measurements of the last 45 s, and Peak the highest of them.
	Level Value
	Peak  float64
	// Usual is the signal's own normal value, and Others the median level of the other brokers. Each is nil if it is unknown.
	Usual, Others *float64
	// AbnormalSince is 0 unless the level is far above Usual. IsAboveOthers is the same comparison with Others.
	AbnormalSince int64
	IsAboveOthers bool
	Pressure      Pressure
	// Followers sums up the recent checks of a leader's followers, or nil.
	Followers *Followers
	// Brokers is the number of brokers that a topic's signal is measured on.
	Brokers int
	// History holds up to an hour, oldest first.
	History []Minute
}

// Statuses holds the signals of one subject, in the order of their definitions.
type Statuses []Status

// Of returns one signal, or nil.
func (all Statuses) Of(kind Kind) *Status {
	if i := slices.IndexFunc(all, func(s Status) bool { return s.Kind == kind }); i >= 0 {
		return &all[i]
	}
	return nil
}

func (b *Board) find(id subject.ID) *subjectSeries {
	switch id.Kind {
	case subject.Broker:
		return b.brokers[id.NodeID()]
	case subject.Topic:
		return b.topics[id.Name]
	}
	return nil
}

// Of returns the current signals of a broker or a topic.
func (b *Board) Of(id subject.ID, now int64) (all Statuses) {
	of := b.find(id)
	for i := range Definitions {
		s := of.current(i, now)
		if s == nil {
			continue
		}
		status := s.status(&Definitions[i], now)
		status.Level, status.AbnormalSince, status.Pressure, status.Followers = s.level, s.abnormalSince, s.pressure.Pressure, s.followers()
		for _, one := range s.recent {
			status.Peak = max(status.Peak, one.Value.Value)
		}
		for _, p := range of.parts {
			if p.index == i {
				status.Brokers++
			}
		}
		status.Others, status.IsAboveOthers = b.compareWithOthers(id, i, now)
		all = append(all, status)
	}
	return all
}

// compareWithOthers returns the median level of a signal on the other brokers, or nil, and whether a subject's current one is far above it.
func (b *Board) compareWithOthers(id subject.ID, index int, now int64) (others *float64, isAbove bool) {
	others = b.others(id, func(other *subjectSeries) (float64, bool) {
		if s := other.current(index, now); s != nil {
			return s.level.Value, true
		}
		return 0, false
	})
	s := b.find(id).current(index, now)
	return others, others != nil && len(s.recent) > 1 && s.level.Value >= Definitions[index].threshold(*others)
}

// At returns the signals of a broker or a topic in the minute of a past time. Each level is that minute's mean, and is not judged.
func (b *Board) At(id subject.ID, at int64) (all Statuses) {
	of, start := b.find(id), at/minute*minute
	for i := 0; of != nil && i < len(Definitions); i++ {
		meanOf := func(of *subjectSeries) (float64, bool) {
			if found := of.series[i].between(start, start); len(found) > 0 {
				return float64(found[0].Mean), true
			}
			return 0, false
		}
		if mean, isKnown := meanOf(of); isKnown {
			status := of.series[i].status(&Definitions[i], at)
			status.Level, status.Others = Value{Kind: status.Kind, Value: mean}, b.others(id, meanOf)
			all = append(all, status)
		}
	}
	return all
}

// status returns the parts of a Status that come from the history up to a time.
func (s *series) status(d *Definition, until int64) Status {
	status := Status{Definition: d}
	for _, m := range s.between(until-hour+1, until) {
		status.History = append(status.History, Minute{m.start(), float64(m.Mean)})
	}
	if usual, isKnown := s.usual(); isKnown {
		status.Usual = &usual
	}
	return status
}

// others returns the median of a value on the other brokers, or nil.
func (b *Board) others(id subject.ID, valueOf func(*subjectSeries) (float64, bool)) *float64 {
	if id.Kind != subject.Broker {
		return nil
	}
	var values []float64
	own := b.find(id)
	for _, other := range b.brokers {
		if value, isKnown := valueOf(other); isKnown && other != own {
			values = append(values, value)
		}
	}
	if len(values) == 0 {
		return nil
	}
	return new(median(values))
}

// NearestLimit returns the broker's signal with the most urgent Pressure, or "", at a far lower cost than Of. On a tie, open files win
// as the later signal, because running out of them stops the broker.
func (b *Board) NearestLimit(id kafka.NodeID, now int64) (nearest Kind) {
	isUrgent := false
	for i := range Definitions {
		if s := b.brokers[id].current(i, now); s != nil && s.pressure.Since != 0 && (s.pressure.IsUrgent || !isUrgent) {
			nearest, isUrgent = Definitions[i].Kind, s.pressure.IsUrgent
		}
	}
	return nearest
}

// Abnormal returns the brokers and the topics in which a signal is far above its usual value, each sorted.
func (b *Board) Abnormal(kind Kind, now int64) (brokers []kafka.NodeID, topics []string) {
	index := indexOf(kind)
	isAbnormal := func(of *subjectSeries) bool {
		s := of.current(index, now)
		return s != nil && s.abnormalSince != 0
	}
	for id, of := range b.brokers {
		if isAbnormal(of) {
			brokers = append(brokers, id)
		}
	}
	for name, of := range b.topics {
		if isAbnormal(of) {
			topics = append(topics, name)
		}
	}
	slices.Sort(brokers)
	slices.Sort(topics)
	return brokers, topics
}

// TopicsOn returns the last values of the topics that a broker leads, each limited to that broker's partitions.
func (b *Board) TopicsOn(id kafka.NodeID, now int64) (all []Value) {
	for name, of := range b.topics {
		for _, p := range of.parts {
			if p.broker == id && now-p.at <= window {
				all = append(all, Value{Kind: Definitions[p.index].Kind, Topic: name, Value: p.value})
			}
		}
	}
	return all
}
