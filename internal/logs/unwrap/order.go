package unwrap

import (
	"bytes"
	"cmp"
	"errors"
	"math"
	"slices"
	"unsafe"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// maxSorted is the memory in which lines are put in order of time. It holds about 150,000 lines.
const maxSorted = 48 << 20

// errEnough ends the reading of an input whose remaining lines are older than those that were read.
var errEnough = errors.New("the rest of the input is skipped")

// sorter holds the first entries of an input until it knows their order.
type sorter struct {
	take    func(*Line)
	summary Summary
	entries []entry
	// block is the memory to which the next text is copied. size counts the bytes of all entries and their texts.
	block []byte
	size  int
	// sources numbers the processes, and names holds their names.
	sources map[string]int32
	names   [][]byte
	// hasServiceTimes is set if a wrapper states the times. Those are reliable, unlike times that are found in a text.
	hasServiceTimes bool

	parser logline.Parser
	// line is the line that is being yielded, and latestSource is the source of the last entry.
	line         Line
	latestSource []byte
}

// entry is a line, or the lines that a service has stored as one.
type entry struct {
	text []byte
	time logline.Time
	// key orders the entries. It is unset if keyForm is Absent.
	key     int64
	keyForm logline.Form
	// ownTime is the line's own timestamp if the key is a collector's, or 0.
	ownTime int64
	// wrapperSource is the number of Line.Source. source also considers the prefixes that package logline knows.
	wrapperSource, source int32
	level                 logline.Level
	look                  look
}

// maxSources limits the processes that are distinguished. The others have the number 0.
const maxSources = 2000

func (s *sorter) reset(take func(*Line)) {
	*s = sorter{take: take, entries: s.entries[:0], sources: map[string]int32{"": 0}, names: [][]byte{nil}}
}

func (s *sorter) add(line *Line) error {
	if s.summary.IsUnsorted {
		s.latestSource = append(s.latestSource[:0], line.Source...)
		s.yield(line)
		return nil
	}
	first, _, _ := bytes.Cut(line.Text, []byte("\n"))
	parsed := s.parser.Parse(first[:min(len(first), MaxLine)])
	key := cmp.Or(line.Time, parsed.Collected)
	// A date in an indented line is data, and one that stands alone precedes a thread dump.
	if key.Form == logline.Absent && len(parsed.Rest) > 0 && !isIndented(parsed.Body) {
		key = parsed.Time
	}
	e := entry{text: s.keep(line.Text), time: line.Time, key: key.At, keyForm: key.Form, level: line.Level, look: lookOf(parsed)}
	if key != parsed.Time {
		e.ownTime = parsed.Time.At
	}
	if len(first) < len(bytes.TrimRight(line.Text, "\r\n")) {
		e.look = whole
	}
	e.wrapperSource = s.number(line.Source)
	e.source = cmp.Or(s.number(parsed.Source), e.wrapperSource)
	s.hasServiceTimes = s.hasServiceTimes || line.Time.Form != logline.Absent
	s.entries = append(s.entries, e)
	s.size += 2 * int(unsafe.Sizeof(e)) // the list is copied when it grows
	return s.checkSize()
}

// extend adds a line to the last entry. A line before the first entry is a title, and is yielded first.
func (s *sorter) extend(line *Line) error {
	if len(s.entries) == 0 {
		line.Source = s.latestSource
		s.yield(line)
		return nil
	}
	last := &s.entries[len(s.entries)-1]
	before := cap(last.text)
	last.text = append(append(last.text, '\n'), line.Text...)
	last.look = whole
	s.size += cap(last.text) - before
	return s.checkSize()
}

func (s *sorter) checkSize() error {
	if s.size <= maxSorted {
		return nil
	}
	s.latestSource = slices.Clone(s.names[s.entries[len(s.entries)-1].wrapperSource])
	if isNewestFirst := s.flush(); isNewestFirst {
		s.summary.IsCut = true
		return errEnough
	}
	s.summary.IsUnsorted = true
	return nil
}

// keep copies a text. Appending to the result does not overwrite another text.
func (s *sorter) keep(text []byte) []byte {
	const blockSize = 64 << 10
	if len(text) > cap(s.block)-len(s.block) {
		s.block = make([]byte, 0, max(len(text), blockSize))
		s.size += cap(s.block)
	}
	start := len(s.block)
	s.block = append(s.block, text...)
	return s.block[start:len(s.block):len(s.block)]
}

func (s *sorter) number(source []byte) int32 {
	n, isKnown := s.sources[string(source)]
	if !isKnown && len(s.names) < maxSources && len(source) <= maxPrefix {
		n = int32(len(s.names))
		s.sources[string(source)] = n
		s.names = append(s.names, slices.Clone(source))
	}
	return n
}

// flush yields the held entries, oldest first, and reports whether the input starts with the newest.
func (s *sorter) flush() (isNewestFirst bool) {
	form := s.keepCommonForm()
	if !s.hasServiceTimes {
		s.ignoreOutliers()
	}
	steps, d := s.countSteps(), s.findDirection()
	mayBeChance := steps.falls == 1 && !s.hasServiceTimes && d.certain >= 0
	isNewestFirst = steps.falls > 2*steps.rises && !mayBeChance
	isUndated := steps.falls == 0 && steps.rises == 0
	switch {
	case isNewestFirst && d.probable <= 0, isUndated && d.certain < 0:
		slices.Reverse(s.entries)
	case isNewestFirst:
		s.dateLooseEntries()
	}
	// Concurrent threads and timestamps of different precision cause small steps back. Without a full date, a long pause looks like one.
	const noise = 5000
	isUnordered := s.hasServiceTimes && steps.falls > 0 || steps.deepestFall > noise && form >= logline.Local
	if isNewestFirst || isUnordered {
		s.inheritKeys()
		slices.SortStableFunc(s.entries, func(a, b entry) int { return cmp.Compare(a.key, b.key) })
	}
	for i := range s.entries {
		e := &s.entries[i]
		s.yield(&Line{Source: s.names[e.wrapperSource], Time: e.time, Level: e.level, Text: e.text})
	}
	clear(s.entries)
	s.entries, s.block = s.entries[:0], nil
	return isNewestFirst
}

// yield passes on each line of an entry.
func (s *sorter) yield(e *Line) {
	s.line = *e
	for text := range bytes.Lines(e.Text) {
		s.line.Text = text[:min(len(text), MaxLine)]
		s.take(&s.line)
		s.line.Level = logline.NoLevel
	}
}

// keepCommonForm unsets the keys that cannot be compared with most others, and makes the rest continuous across midnight and across
// the end of daylight saving time. It returns their form.
func (s *sorter) keepCommonForm() logline.Form {
	var counts [logline.Zoned + 1]int
	for i := range s.entries {
		counts[s.entries[i].keyForm]++
	}
	counts[logline.Absent] = 0
	common := logline.Form(slices.Index(counts[:], slices.Max(counts[:])))
	var previous, shift int64
	hasPrevious := false
	for i := range s.entries {
		e := &s.entries[i]
		if e.keyForm != common || common == logline.Absent {
			e.keyForm = logline.Absent
			continue
		}
		if common < logline.Local {
			e.key %= logline.Day
		}
		if hasPrevious {
			shift += clockChange(e.key-previous, common, s.hasServiceTimes)
		}
		previous, hasPrevious = e.key, true
		e.key += shift
	}
	return common
}

// clockChange returns what must be added to a step between two times because the clock has wrapped around or was set back.
func clockChange(step int64, form logline.Form, isServiceTime bool) int64 {
	const hour, pause = logline.Day / 24, 60_000
	switch {
	case form < logline.Local && step < -logline.Day/2:
		return logline.Day
	case form < logline.Local && step > logline.Day/2:
		return -logline.Day
	case form == logline.Local && !isServiceTime && -hour <= step && step < -hour+pause:
		return hour
	}
	return 0
}

// ignoreOutliers unsets each key that is out of line with both neighbors, if those are in line with the key before. It is a date in a
// payload, or the time of a thread that was about to log when another did.
func (s *sorter) ignoreOutliers() {
	recent := make([][3]*entry, len(s.names))
	for i := range s.entries {
		next := &s.entries[i]
		if next.keyForm == logline.Absent {
			continue
		}
		r := &recent[next.source]
		earlier, previous, middle := r[0], r[1], r[2]
		if middle != nil && middle.key == next.key {
			continue
		}
		*r = [3]*entry{previous, middle, next}
		if earlier == nil {
			continue
		}
		if isBetween(previous.key, earlier.key, next.key) && !isBetween(middle.key, previous.key, next.key) {
			middle.keyForm = logline.Absent
			*r = [3]*entry{earlier, previous, next}
		}
	}
}

func isBetween(key, a, b int64) bool { return min(a, b) <= key && key <= max(a, b) }

// steps counts how often the time rises and falls from one entry of a process to the next.
type steps struct {
	rises, falls int
	deepestFall  int64
}

func (s *sorter) countSteps() (counted steps) {
	latest := make([]*entry, len(s.names))
	for i := range s.entries {
		e := &s.entries[i]
		if e.keyForm == logline.Absent {
			continue
		}
		switch previous := latest[e.source]; {
		case previous == nil:
		case e.key > previous.key:
			counted.rises++
		case e.key < previous.key:
			counted.falls++
			counted.deepestFall = max(counted.deepestFall, previous.key-e.key)
		}
		latest[e.source] = e
	}
	return counted
}

// inheritKeys keeps each entry without a key behind the previous entry of its process.
func (s *sorter) inheritKeys() {
	latest := slices.Repeat([]int64{math.MinInt64}, len(s.names))
	for i := range s.entries {
		e := &s.entries[i]
		if e.keyForm == logline.Absent {
			e.key = latest[e.source]
		}
		latest[e.source] = e.key
	}
}
