package applog

import (
	"cmp"
	"math/bits"
	"slices"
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
	burst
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
	if c.count == 0 {
		c.span = span{at, at}
	}
	c.first, c.last, c.highest = min(c.first, at), max(c.last, at), max(c.highest, value)
	c.count++
}

// addNumber adds a number of the template's latest line.
func (t *template) addNumber(n *number, at int64) {
	i := 0
	for i < len(t.series) && (t.series[i].place != n.place || t.series[i].isDuration != n.isDuration) {
		i++
	}
	if i == maxNumbers {
		return
	}
	if i == len(t.series) {
		t.series = append(t.series, series{place: n.place, isDuration: n.isDuration, latest: n.value, mayBeCounter: true})
		t.charge(seriesCost)
	}
	s := &t.series[i]
	isSmallStep := s.latest <= n.value && n.value <= 8*(s.latest+wholeUnit)
	s.latest, s.mayBeCounter = n.value, s.mayBeCounter && isSmallStep
	s.hasFractions = s.hasFractions || n.hasFraction
	t.addSize(s, n, at)
	if !s.isNoStatus {
		t.addStatus(s, n, at)
	}
}

func (t *template) exampleOf(n *number) example {
	line := string(t.line)
	return example{line, line[n.from:n.to]}
}

func (t *template) addSize(s *series, n *number, at int64) {
	id := int64(bits.Len64(uint64(n.value)))
	i := len(s.sizes)
	for i > 0 && s.sizes[i-1].id >= id {
		i--
	}
	if i == len(s.sizes) {
		t.charge(len(t.line) - len(s.largest.line))
		s.largest = t.exampleOf(n)
	}
	isBelowAll := i == 0 && len(s.sizes) == maxSizes
	if i == len(s.sizes) || s.sizes[i].id != id && !isBelowAll {
		s.sizes = slices.Insert(s.sizes, i, valueClass{id: id})
	}
	s.sizes[i].add(at, n.value)
	if len(s.sizes) > maxSizes {
		s.sizes[1].merge(s.sizes[0].burst)
		s.sizes = slices.Delete(s.sizes, 0, 1)
	}
}

func (t *template) addStatus(s *series, n *number, at int64) {
	status := n.value / wholeUnit
	i := slices.IndexFunc(s.statuses, func(c valueClass) bool { return c.id == status })
	mayBeStatus := !n.hasFraction && !n.isDuration && lowestStatus <= status && status <= highestStatus
	if !mayBeStatus || i < 0 && len(s.statuses) == maxStatuses {
		s.statuses, s.isNoStatus = nil, true
		return
	}
	if i < 0 {
		i, s.statuses = len(s.statuses), append(s.statuses, valueClass{id: status})
		if status >= lowestFailure {
			s.statuses[i].example = t.exampleOf(n)
			t.charge(len(t.line))
		}
	}
	s.statuses[i].add(at, n.value)
}

// merge adds other occurrences. Either burst may be empty.
func (b *burst) merge(other burst) {
	if other.count > 0 {
		b.span = span{min(cmp.Or(b.first, other.first), other.first), max(b.last, other.last)}
		b.count += other.count
	}
}
