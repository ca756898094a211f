package lagarchive

import "slices"

// series is the lag of one group. The measurements of a minute are combined first, because lag rises and falls with each commit.
type series struct {
	closed packed
	// last follows closed, and grows while the minutes are similar. lowMessages and lowAge are its lowest peaks of a minute.
	last                Span
	lowMessages, lowAge int64
	// current is the minute in progress. Like last, it is zero if there is none.
	current Span

	// isChanged is set if more than the end of last has changed since the series was stored. isStoredOpen is set if its row
	// takes that end from the clock row.
	isChanged, isStoredOpen bool
}

// maxBridged is the longest gap that is ignored. Lag is often unknown for a moment while a leader moves.
const maxBridged = 10 * second

func (s *series) end() int64 { return max(s.closed.end, s.last.Until, s.current.Until) }

func (s *series) add(measured Span, maxBytes int) {
	if measured.Until <= s.end() {
		return
	}
	if measured.From <= s.end()+maxBridged {
		measured.From = s.end()
	}
	if measured.From == s.current.Until && measured.Until/minute == s.current.Until/minute {
		s.current = s.current.join(measured)
		return
	}
	s.endMinute(maxBytes)
	s.current = measured
}

func (s *series) endMinute(maxBytes int) {
	c := s.current
	if s.current = (Span{}); c.Until == 0 {
		return
	}
	both, lowMessages, lowAge := s.last.join(c), min(s.lowMessages, c.Messages), min(s.lowAge, c.Age)
	if c.From == s.last.Until && isNarrow(both, lowMessages, lowAge) {
		s.isChanged = s.isChanged || both.Messages > s.last.Messages || both.Age > s.last.Age
		s.last, s.lowMessages, s.lowAge = both, lowMessages, lowAge
		return
	}
	if s.last.Until > 0 {
		s.closed.append(s.last)
	}
	s.last, s.lowMessages, s.lowAge, s.isChanged = c, c.Messages, c.Age, true
	s.fit(maxBytes)
}

func (s *series) fit(maxBytes int) {
	for len(s.closed.bytes) > maxBytes {
		s.closed = pack(coarsen(unpack(s.closed.bytes, maxSeriesBytes)))
	}
}

// isNarrow reports whether one peak describes all minutes of a span well. The message count of a group that keeps up only follows
// its traffic, so it may vary more.
func isNarrow(peak Span, lowMessages, lowAge int64) bool {
	limit := lowMessages*5/4 + 10
	if peak.Age <= minute {
		limit = 4*lowMessages + 1000
	}
	return peak.Messages <= limit && peak.Age <= lowAge*5/4+10*second
}

func (s *series) spans() []Span {
	return slices.DeleteFunc(append(unpack(s.closed.bytes, maxSeriesBytes), s.last, s.current), func(s Span) bool { return s.Until == 0 })
}

// replace discards everything but the given spans.
func (s *series) replace(spans []Span) { *s = series{closed: pack(spans), isChanged: true} }

// expire drops the spans that ended before a time. It waits until one is a day overdue, to save writes.
func (s *series) expire(before int64) {
	if first := unpack(s.closed.bytes, 1); first != nil && first[0].Until < before-24*60*minute {
		spans := slices.DeleteFunc(unpack(s.closed.bytes, maxSeriesBytes), func(s Span) bool { return s.Until < before })
		s.closed, s.isChanged = pack(spans), true
	}
}

// row encodes the completed minutes.
func (s *series) row(isOpen bool) []byte {
	row := packed{append([]byte{0}, s.closed.bytes...), s.closed.end}
	if s.last.Until > 0 {
		row.append(s.last)
	}
	if isOpen {
		row.bytes[0] = 1
	}
	return row.bytes
}
