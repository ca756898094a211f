package signals

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/subject"
)

// This file surveys the signals of all subjects.

// Unusual is a signal that is far above its usual value, or the other brokers' value. The fields that Status has are the same as there.
type Unusual struct {
	Subject subject.ID
	*Definition
	Level         Value
	Usual, Others *float64
	// Since is 0 if the signal is only above the other brokers'. Last is the time of its last high measurement.
	Since, Last int64
}

// subjects yields the brokers and then the topics, each in order.
func (b *Board) subjects(yield func(subject.ID, *subjectSeries) bool) {
	for _, id := range slices.Sorted(maps.Keys(b.brokers)) {
		if !yield(subject.OfBroker(id), b.brokers[id]) {
			return
		}
	}
	for _, name := range slices.Sorted(maps.Keys(b.topics)) {
		if !yield(subject.OfTopic(name), b.topics[name]) {
			return
		}
	}
}

// Unusual returns the signals that are unusual now.
func (b *Board) Unusual(now int64) (all []Unusual) {
	for id, of := range b.subjects {
		for i := range Definitions {
			s := of.current(i, now)
			if s == nil || s.abnormalSince == 0 && s.level.Value < Definitions[i].Floor {
				continue
			}
			u := Unusual{Subject: id, Definition: &Definitions[i], Level: s.level, Since: s.abnormalSince, Last: s.at}
			others, isAboveOthers := b.compareWithOthers(id, i, now)
			if usual, isKnown := s.usual(); isKnown {
				u.Usual = &usual
			}
			u.Others = others
			if u.Since != 0 || isAboveOthers {
				all = append(all, u)
			}
		}
	}
	return all
}

// UnusualBetween returns the signals whose mean was far above their usual value in a minute of a period. Each level is the highest mean.
func (b *Board) UnusualBetween(from, until int64) (all []Unusual) {
	for id, of := range b.subjects {
		for i := range Definitions {
			s, d := &of.series[i], &Definitions[i]
			usual, isKnown := s.usual()
			u := Unusual{Subject: id, Definition: d, Usual: &usual}
			for _, m := range s.between(from/minute*minute, until) {
				if mean := float64(m.Mean); isKnown && mean >= d.threshold(usual) {
					if u.Since == 0 {
						u.Since = m.start()
					}
					u.Level.Value, u.Last = max(u.Level.Value, mean), m.start()
				}
			}
			if u.Since != 0 {
				all = append(all, u)
			}
		}
	}
	return all
}

// Judged returns how many of the selected subjects have a current value of a signal that can be called normal or not.
func (b *Board) Judged(kind Kind, selects func(subject.ID) bool, now int64) (count int) {
	index := indexOf(kind)
	for id, of := range b.subjects {
		s := of.current(index, now)
		if s == nil || !selects(id) {
			continue
		}
		if _, hasUsual := s.usual(); hasUsual || s.level.Value < Definitions[index].Floor {
			count++
		}
	}
	return count
}
