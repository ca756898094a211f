package incident

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// These limits bound the size of a Log. The oldest ended incidents are dropped first. Abridged incidents have their own limit, so that
// one large outage cannot displace all others.
const (
	maxPerSubject = 20
	maxIncidents  = 5000
	maxAbridged   = 20_000
)

// Log holds the retained incidents of all subjects. It is safe for concurrent use. The zero value is empty, and Of, All and
// Latest also accept a nil Log.
type Log struct {
	mu        sync.Mutex
	bySubject map[subject.ID][]*Incident // newest first; neither the slices nor their elements are modified
	// unsaved holds the incidents that differ from their rows, by RowKey. The value is nil for a dropped incident.
	unsaved map[string]*Incident
	// isUrgent is set if an unsaved incident has started, ended or entered another phase.
	isUrgent bool
	watched  map[int32]bool // see Watch
	onsets   map[subject.ID][]onset
}

// Of returns a group's incidents, newest first. The result is shared and must not be modified.
func (l *Log) Of(group string) []*Incident { return l.About(subject.OfGroup(group)) }

// About is like Of, for any subject.
func (l *Log) About(id subject.ID) []*Incident {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bySubject[id]
}

// OfGroups returns the incidents of all groups, newest first.
func (l *Log) OfGroups() []*Incident {
	return slices.DeleteFunc(l.All(), func(i *Incident) bool { return !i.Subject.IsGroup() })
}

// All returns the incidents of all subjects, newest first.
func (l *Log) All() []*Incident {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	all := slices.Concat(slices.Collect(maps.Values(l.bySubject))...)
	l.mu.Unlock()
	sorting.Func(all, NewestFirst)
	return all
}

// AllOpen returns the open incidents of all subjects, in no particular order.
func (l *Log) AllOpen() (open []*Incident) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, list := range l.bySubject {
		for _, i := range list {
			if i.IsOpen() {
				open = append(open, i)
			}
		}
	}
	return open
}

// Latest returns a group's newest incident that covers a problem, or nil.
func (l *Log) Latest(group, problem string) *Incident { return newest(l.Of(group), problem) }

func newest(list []*Incident, problem string) *Incident {
	if at := slices.IndexFunc(list, func(i *Incident) bool { return i.Covers(problem) }); at >= 0 {
		return list[at]
	}
	return nil
}

// openWith returns the open incident that covers a problem, or nil.
func openWith(list []*Incident, problem string) *Incident {
	if at := slices.IndexFunc(list, func(i *Incident) bool { return i.IsOpen() && i.Covers(problem) }); at >= 0 {
		return list[at]
	}
	return nil
}

// Adopt adds a record from a peer or from the logs, and merges it with the records of the same incident. It takes
// ownership of the record, and ignores one that is malformed.
func (l *Log) Adopt(record *Incident) {
	if record == nil || record.ID == "" || len(record.Phases) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, own := range l.bySubject[record.About()] {
		if own.ID == record.ID || IsSame(own, record) {
			record = Merge(own, record)
			l.remove(own)
		}
	}
	l.put(record)
	l.closeSuperseded(record.About())
}

// closeSuperseded ends the open incidents that a later incident of the same problem follows. The sidecar that opened such
// an incident lost the group before it saw the end.
func (l *Log) closeSuperseded(of subject.ID) {
	list := l.bySubject[of]
	for at, i := range list {
		if later := newest(list[:at], i.Problem); later != nil && i.IsOpen() {
			ended := *i
			ended.End, ended.ClosedAt, ended.EndIsBound, ended.Outcome = later.Start, later.Start, true, Unknown
			l.put(&ended)
		}
	}
}

func (l *Log) init() {
	if l.bySubject == nil {
		l.bySubject, l.unsaved = make(map[subject.ID][]*Incident), make(map[string]*Incident)
	}
}

// put adds an incident, or replaces the incident with its ID.
func (l *Log) put(i *Incident) {
	l.init()
	list := slices.Clone(l.bySubject[i.About()])
	at := slices.IndexFunc(list, func(old *Incident) bool { return old.ID == i.ID })
	if at < 0 {
		list, l.isUrgent = append(list, i), true
	} else {
		old := list[at]
		entersPhase := old.Phases[len(old.Phases)-1].At != i.Phases[len(i.Phases)-1].At
		list[at], l.isUrgent = i, l.isUrgent || entersPhase || old.End != i.End || old.AlertKind != i.AlertKind
	}
	sorting.Func(list, NewestFirst)
	l.bySubject[i.About()], l.unsaved[i.RowKey()] = list, i
	if len(list) > maxPerSubject {
		l.remove(slices.MinFunc(list, firstToDrop))
	}
}

func (l *Log) remove(i *Incident) {
	list := slices.DeleteFunc(slices.Clone(l.bySubject[i.About()]), func(old *Incident) bool { return old.ID == i.ID })
	if l.bySubject[i.About()], l.unsaved[i.RowKey()] = list, nil; len(list) == 0 {
		delete(l.bySubject, i.About())
	}
}

// firstToDrop orders ended incidents before open ones, warnings before critical incidents, and then the oldest first. A
// flapping warning thus cannot displace last night's outage.
func firstToDrop(a, b *Incident) int {
	value := func(i *Incident) int {
		if i.IsOpen() {
			return 3 + rank(i.Peak.Severity)
		}
		return rank(i.Peak.Severity)
	}
	return cmp.Or(cmp.Compare(value(a), value(b)), NewestFirst(b, a))
}

// Expire drops the incidents that were last seen before the given time, and those that exceed the limit of a Log.
func (l *Log) Expire(before int64) {
	all := l.All()
	sorting.Func(all, firstToDrop)
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.onsets, func(_ subject.ID, of []onset) bool { return of[0].last < before })
	room := map[bool]int{false: maxIncidents, true: maxAbridged} // by IsAbridged
	for _, i := range slices.Backward(all) {
		if i.SeenAt < before || room[i.IsAbridged] == 0 {
			l.remove(i)
		} else {
			room[i.IsAbridged]--
		}
	}
}

// Save passes the row of each changed incident to store, by RowKey. The row is nil for a dropped incident. Unless force is
// set, it does nothing while the only changes are new observations of a continuing phase.
func (l *Log) Save(force bool, store func(key string, row []byte)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !force && !l.isUrgent {
		return
	}
	for key, i := range l.unsaved {
		if i == nil {
			store(key, nil)
		} else {
			store(key, rowvalue.Encode(i))
		}
	}
	clear(l.unsaved)
	l.isUrgent = false
}

// These are the prefixes of the row keys. Earlier releases take every row with groupRow for an incident of a group.
const groupRow, otherRow = "incident/", "subject-incident/"

// RowKey returns the key of the incident's row in the store.
func (i *Incident) RowKey() string {
	if i.Subject.IsGroup() {
		return groupRow + i.ID
	}
	return otherRow + i.ID
}

// Restore adds an incident from a row that Save produced, and ignores any other row. The next Save deletes a row that cannot
// be read.
func (l *Log) Restore(key string, row []byte) {
	if !strings.HasPrefix(key, groupRow) && !strings.HasPrefix(key, otherRow) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	i := new(Incident)
	if err := rowvalue.Decode(row, i); err == nil && i.RowKey() == key && len(i.Phases) > 0 {
		i.restoreParts()
		l.put(i)
		delete(l.unsaved, key)
		return
	}
	l.init()
	l.unsaved[key], l.isUrgent = nil, true
}
