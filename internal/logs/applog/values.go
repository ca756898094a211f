package applog

import (
	"math/bits"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
)

// This file summarizes the numbers of a template. The onset cannot divide them while they are read, because the zone is not yet known.

// series holds the numbers in one place of a template.
type series struct {
	place      int
	isDuration bool
	// hasFractions is set if any value had a decimal point.
	hasFractions bool
	// sizes has a class for each of the highest powers of two, in ascending order. The first also holds all lower values.
	sizes []valueClass
	// largest is a line with a value of the highest class.
	largest example
	// statuses has a class for each value, as long as all may be HTTP status codes.
	statuses   []valueClass
	isNoStatus bool
	// latest is the latest value. mayBeCounter is set as long as the values have only grown, and in small steps.
	latest       int64
	mayBeCounter bool
}

// valueClass stands for the lines with similar values.
type valueClass struct {
	logdigest.Burst
	// id is the value itself for a status, and its length in bits for a size.
	id, highest int64
	// example is set only for the status of a failure.
	example example
}

// example is a line, with the text of the number that matters.
type example struct{ line, number string }

const (
	maxSizes, maxStatuses = 10, 6
	// wholeUnit is the value of the number 1, or of a millisecond.
	wholeUnit = 1000
	// jumpBits is how much longer a number must be than all earlier ones to have jumped. It is then over 16 times as large.
	jumpBits = 5
	// These are the bounds of HTTP status codes.
	lowestStatus, lowestFailure, highestStatus = 100, 400, 599
)

func (c *valueClass) add(at, value int64) {
	c.Merge(logdigest.Once(at))
	c.highest = max(c.highest, value)
}

// addNumber adds a number of the template's latest line.
func (t *template) addNumber(n *logdigest.Number, at int64) {
	i := 0
	for i < len(t.series) && (t.series[i].place != n.Place || t.series[i].isDuration != n.IsDuration) {
		i++
	}
	if i == logdigest.MaxNumbers {
		return
	}
	if i == len(t.series) {
		t.series = append(t.series, series{place: n.Place, isDuration: n.IsDuration, latest: n.Value, mayBeCounter: true})
		t.charge(seriesCost)
	}
	s := &t.series[i]
	isSmallStep := s.latest <= n.Value && n.Value <= 8*(s.latest+wholeUnit)
	s.latest, s.mayBeCounter = n.Value, s.mayBeCounter && isSmallStep
	s.hasFractions = s.hasFractions || n.HasFraction
	t.addSize(s, n, at)
	if !s.isNoStatus {
		t.addStatus(s, n, at)
	}
}

func (t *template) exampleOf(n *logdigest.Number) example {
	line := string(t.Line)
	return example{line, line[n.From:n.To]}
}

func (t *template) addSize(s *series, n *logdigest.Number, at int64) {
	id := int64(bits.Len64(uint64(n.Value)))
	i := len(s.sizes)
	for i > 0 && s.sizes[i-1].id >= id {
		i--
	}
	if i == len(s.sizes) {
		t.charge(len(t.Line) - len(s.largest.line))
		s.largest = t.exampleOf(n)
	}
	isBelowAll := i == 0 && len(s.sizes) == maxSizes
	if i == len(s.sizes) || s.sizes[i].id != id && !isBelowAll {
		s.sizes = slices.Insert(s.sizes, i, valueClass{id: id})
	}
	s.sizes[i].add(at, n.Value)
	if len(s.sizes) > maxSizes {
		s.sizes[1].Merge(s.sizes[0].Burst)
		s.sizes = slices.Delete(s.sizes, 0, 1)
	}
}

func (t *template) addStatus(s *series, n *logdigest.Number, at int64) {
	status := n.Value / wholeUnit
	i := slices.IndexFunc(s.statuses, func(c valueClass) bool { return c.id == status })
	mayBeStatus := !n.HasFraction && !n.IsDuration && lowestStatus <= status && status <= highestStatus
	if !mayBeStatus || i < 0 && len(s.statuses) == maxStatuses {
		s.statuses, s.isNoStatus = nil, true
		return
	}
	if i < 0 {
		i, s.statuses = len(s.statuses), append(s.statuses, valueClass{id: status})
		if status >= lowestFailure {
			s.statuses[i].example = t.exampleOf(n)
			t.charge(len(t.Line))
		}
	}
	s.statuses[i].add(at, n.Value)
}
