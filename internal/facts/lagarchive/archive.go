package lagarchive

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"sync"
)

const (
	// Each group gets an equal share of the budget, within these limits. A span takes about 6 bytes.
	minSeriesBytes, maxSeriesBytes = 64, 2048
	// maxRemoved limits the groups that no longer exist, because some applications use a new group ID for each start.
	maxRemoved = 2000
	// maxRewind is how far a clock may be set back before the spans that then lie in the future are dropped.
	maxRewind = 10 * minute

	// These name the store rows. The clock row holds the end of all open spans, so that a steady group needs no writes.
	groupRow, clockRow = "lag/", "lag-until"
)

// Archive holds the lag of all groups. It is safe for concurrent use.
type Archive struct {
	mu     sync.Mutex
	budget int
	groups map[string]*series
}

// New returns an empty Archive whose spans take about budget bytes at most.
func New(budget int) *Archive { return &Archive{budget: budget, groups: make(map[string]*series)} }

func (a *Archive) share() int {
	return min(max(a.budget/len(a.groups), minSeriesBytes), maxSeriesBytes)
}

func (a *Archive) series(group string) *series {
	s := a.groups[group]
	if s == nil {
		s = new(series)
		a.groups[group] = s
	}
	return s
}

// Add records a measurement, which covers the time since the previous one. Its values must be less than 2^32 messages and seconds.
func (a *Archive) Add(group string, measured Span) {
	a.mu.Lock()
	defer a.mu.Unlock()
	s := a.series(group)
	measured.From, measured.Until = measured.From/second*second, measured.Until/second*second
	if s.end() > measured.Until+maxRewind {
		s.replace(slices.DeleteFunc(s.spans(), func(s Span) bool { return s.Until > measured.From }))
	}
	s.add(measured, a.share())
}

// Of returns a group's spans, oldest first. a may be nil.
func (a *Archive) Of(group string) []Span {
	if a == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return cmp.Or(a.groups[group], new(series)).spans()
}

// Copy returns a group's spans for a peer's Adopt, coarsened to about the given size.
func (a *Archive) Copy(group string, maxBytes int) []byte {
	s := series{closed: pack(a.Of(group))}
	s.fit(max(maxBytes, minSeriesBytes))
	return s.closed.bytes
}

// Adopt fills the gaps of a group with the result of a peer's Copy.
func (a *Archive) Adopt(group string, copied []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if spans := unpack(copied, maxSeriesBytes/2); spans != nil {
		s := a.series(group)
		s.replace(Fill(s.spans(), spans))
		s.fit(a.share())
	}
}

// Expire drops what ended before a time, and the oldest removed groups if there are too many. It passes the name of each obsolete
// row to put, with a nil value.
func (a *Archive) Expire(before int64, exists func(group string) bool, put func(name string, row []byte)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	var removed, expired []string
	for group, s := range a.groups {
		if s.expire(before); s.end() <= before {
			expired = append(expired, group)
		} else if !exists(group) {
			removed = append(removed, group)
		}
	}
	slices.SortFunc(removed, func(x, y string) int { return cmp.Compare(a.groups[y].end(), a.groups[x].end()) })
	for _, group := range append(expired, removed[min(len(removed), maxRemoved):]...) {
		delete(a.groups, group)
		put(groupRow+group, nil)
	}
}

// EndMinute makes the next Save include the minute in progress, for a shutdown.
func (a *Archive) EndMinute() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range a.groups {
		s.endMinute(a.share())
	}
}

// Save passes the changed rows to put, or all rows. They must be stored atomically.
func (a *Archive) Save(all bool, put func(name string, row []byte)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	var clock int64
	for _, s := range a.groups {
		clock = max(clock, s.last.Until)
	}
	for group, s := range a.groups {
		if s.current.Until < clock { // it is no longer measured
			s.endMinute(a.share())
		}
		if isOpen := clock > 0 && s.last.Until == clock; all || s.isChanged || isOpen != s.isStoredOpen {
			put(groupRow+group, s.row(isOpen))
			s.isChanged, s.isStoredOpen = false, isOpen
		}
	}
	if clock > 0 {
		put(clockRow, binary.AppendUvarint(nil, uint64(clock/second)))
	}
}

// Restore loads the rows that Save has written, and ignores all others. It keeps the readable part of a corrupt row.
func (a *Archive) Restore(rows map[string][]byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	clock, _ := binary.Uvarint(rows[clockRow]) // without it, each span ends where its own row says
	for name, row := range rows {
		group, isOurs := strings.CutPrefix(name, groupRow)
		if !isOurs || len(row) == 0 {
			continue
		}
		spans, isOpen := unpack(row[1:], maxSeriesBytes/2), row[0] == 1
		if last := len(spans) - 1; isOpen && last >= 0 && clock < maxValue {
			spans[last].Until = max(spans[last].Until, int64(clock)*second)
		}
		a.groups[group] = &series{closed: pack(spans), isStoredOpen: isOpen}
	}
}
