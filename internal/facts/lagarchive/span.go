// Package lagarchive retains each group's total consumer lag for weeks, as spans of similar lag. A steady group needs a few
// spans, and a group with many is coarsened, the more the older they are.
//
// The package reads no clock and does no I/O. Times are Unix milliseconds, and durations are milliseconds.
//
// The lag tracker archives a measurement only while its data is current, so a sidecar whose broker has an out-of-sync replica
// archives nothing. The archive is small enough to stay in memory, so queries never read the store.
package lagarchive

import (
	"encoding/binary"
	"math"
	"slices"
)

const (
	second = 1000
	minute = 60 * second
)

// Span is the peak lag during a period. The lag is unknown between two spans that are not adjacent.
type Span struct{ From, Until, Messages, Age int64 }

// join returns the span that also covers the following one.
func (s Span) join(next Span) Span {
	return Span{s.From, next.Until, max(s.Messages, next.Messages), max(s.Age, next.Age)}
}

// Fill returns the spans of preferred and, in their gaps, the parts of other. All three lists are ordered oldest first. The
// values of a part are upper bounds.
func Fill(preferred, other []Span) (all []Span) {
	var end int64
	add := func(s Span) {
		if s.From = max(s.From, end); s.From < s.Until {
			all, end = append(all, s), s.Until
		}
	}
	for _, s := range other {
		for ; len(preferred) > 0 && preferred[0].From < s.Until; preferred = preferred[1:] {
			add(Span{s.From, preferred[0].From, s.Messages, s.Age})
			add(preferred[0])
		}
		add(s)
	}
	for _, s := range preferred {
		add(s)
	}
	return all
}

// coarsen joins up to a quarter of the spans with their successors. It prefers the pairs that are similar,
// and short for their age. It never bridges a gap, and drops the oldest spans if few can be joined.
func coarsen(spans []Span) []Span {
	now, costs := spans[len(spans)-1].Until, make([]float64, len(spans))
	for i, a := range spans {
		if costs[i] = math.Inf(1); i+1 < len(spans) && spans[i+1].From == a.Until {
			both := a.join(spans[i+1])
			costs[i] = (1 + a.below(both) + spans[i+1].below(both)) * float64(both.Until-both.From) / float64(now-both.Until+60*minute)
		}
	}
	limit, count, kept := min(slices.Sorted(slices.Values(costs))[len(costs)/4], math.MaxFloat64), len(spans), spans[:0]
	for i := 0; i < count; i++ {
		s := spans[i]
		if costs[i] <= limit {
			i++
			s = s.join(spans[i])
		}
		kept = append(kept, s)
	}
	if len(kept) == count {
		return kept[count/8+1:]
	}
	return kept
}

// below returns the logarithm of the factor by which a peak exceeds the span.
func (s Span) below(peak Span) float64 {
	factor := float64(peak.Messages+100) / float64(s.Messages+100) * float64(peak.Age+10*second) / float64(s.Age+10*second)
	return math.Log(factor)
}

// packed is a list of spans with whole seconds, in the format of store/FORMAT.md.
type packed struct {
	bytes []byte
	end   int64 // of the last span
}

func (p *packed) append(s Span) {
	for _, n := range [...]int64{(s.From - p.end) / second, (s.Until - s.From) / second, s.Messages, s.Age / second} {
		p.bytes = binary.AppendUvarint(p.bytes, uint64(n))
	}
	p.end = s.Until
}

func pack(spans []Span) (p packed) {
	for _, s := range spans {
		p.append(s)
	}
	return p
}

// maxValue is the limit of each packed field, which keeps sums from overflowing. It also limits the end of a span, in seconds,
// so that no field exceeds it after spans are joined or dropped.
const maxValue = 1 << 36

// unpack decodes spans up to the first invalid one, and at most the given number.
func unpack(b []byte, most int) (spans []Span) {
	for end := int64(0); len(b) > 0 && len(spans) < most; {
		var fields [4]int64
		for i := range fields {
			n, size := binary.Uvarint(b)
			if size <= 0 || n >= maxValue {
				return spans
			}
			fields[i], b = int64(n), b[size:]
		}
		from := end + fields[0]*second
		if end = from + fields[1]*second; end >= maxValue*second {
			return spans
		}
		spans = append(spans, Span{from, end, fields[2], fields[3] * second})
	}
	return spans
}

// PeakAge returns the highest time lag in the spans that overlap a period, and whether they cover most of it.
func PeakAge(spans []Span, from, until int64) (peak int64, isKnown bool) {
	var covered int64
	for _, s := range spans {
		if overlap := min(s.Until, until) - max(s.From, from); overlap > 0 {
			peak, covered = max(peak, s.Age), covered+overlap
		}
	}
	return peak, covered > 0 && 2*covered >= until-from
}
