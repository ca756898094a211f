package incident

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/kraftside/kraftside/internal/process/rowvalue"
)

// These limits bound a Log to a few MiB. The oldest ended incidents are dropped first.
const (
	maxPerGroup  = 20
	maxIncidents = 5000
)

// Log holds the retained incidents of all groups. It is safe for concurrent use. The zero value is empty, and Of, All and
// Latest also accept a nil Log.
type Log struct {
	mu      sync.Mutex
	byGroup map[string][]*Incident // newest first; neither the slices nor their elements are modified
	count   int
	// unsaved holds the incidents that differ from their rows, by ID. The value is nil for a dropped incident.
	unsaved map[string]*Incident
	// isUrgent is set if an unsaved incident has started, ended or entered another phase.
	isUrgent bool
	watched  map[int32]bool     // see Watch
	onsets   map[string][]onset // by group
}

// Of returns a group's incidents, newest first. The result is shared and must not be modified.
func (l *Log) Of(group string) []*Incident {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.byGroup[group]
}

// All returns the incidents of all groups, newest first.
func (l *Log) All() []*Incident {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	all := slices.Concat(slices.Collect(maps.Values(l.byGroup))...)
	l.mu.Unlock()
	slices.SortFunc(all, NewestFirst)
	return all
}

// AllOpen returns the open incidents of all groups, in no particular order.
func (l *Log) AllOpen() (open []*Incident) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, list := range l.byGroup {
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
	for _, own := range l.byGroup[record.Group] {
		if own.ID == record.ID || IsSame(own, record) {
			record = Merge(own, record)
			l.remove(own)
		}
	}
	l.put(record)
	l.closeSuperseded(record.Group)
}

// closeSuperseded ends the open incidents that a later incident of the same problem follows. The sidecar that opened such
// an incident lost the group before it saw the end.
func (l *Log) closeSuperseded(group string) {
	list := l.byGroup[group]
	for at, i := range list {
		if later := newest(list[:at], i.Problem); later != nil && i.IsOpen() {
			ended := *i
			ended.End, ended.ClosedAt, ended.EndIsBound, ended.Outcome = later.Start, later.Start, true, Unknown
			l.put(&ended)
		}
	}
}

// put adds an incident, or replaces the incident with its ID.
func (l *Log) put(i *Incident) {
	if l.byGroup == nil {
		l.byGroup, l.unsaved = make(map[string][]*Incident), make(map[string]*Incident)
	}
	list := slices.Clone(l.byGroup[i.Group])
	at := slices.IndexFunc(list, func(old *Incident) bool { return old.ID == i.ID })
	if at < 0 {
		list, l.count, l.isUrgent = append(list, i), l.count+1, true
	} else {
		old := list[at]
		entersPhase := old.Phases[len(old.Phases)-1].At != i.Phases[len(i.Phases)-1].At
		list[at], l.isUrgent = i, l.isUrgent || entersPhase || old.End != i.End || old.AlertKind != i.AlertKind
	}
	slices.SortFunc(list, NewestFirst)
	l.byGroup[i.Group], l.unsaved[i.ID] = list, i
	if len(list) > maxPerGroup {
		l.remove(slices.MinFunc(list, firstToDrop))
	}
}

func (l *Log) remove(i *Incident) {
	list := slices.DeleteFunc(slices.Clone(l.byGroup[i.Group]), func(old *Incident) bool { return old.ID == i.ID })
	l.count -= len(l.byGroup[i.Group]) - len(list)
	if l.byGroup[i.Group], l.unsaved[i.ID] = list, nil; len(list) == 0 {
		delete(l.byGroup, i.Group)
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
	slices.SortFunc(all, firstToDrop)
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.onsets, func(_ string, of []onset) bool { return of[0].last < before })
	for _, i := range all {
		if i.SeenAt < before || l.count > maxIncidents {
			l.remove(i)
		}
	}
}

// Save passes the row of each changed incident to store, by ID. The row is nil for a dropped incident. Unless force is
// set, it does nothing while the only changes are new observations of a continuing phase.
func (l *Log) Save(force bool, store func(id string, row []byte)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !force && !l.isUrgent {
		return
	}
	for id, i := range l.unsaved {
		if i == nil {
			store(id, nil)
		} else {
			store(id, rowvalue.Encode(i))
		}
	}
	clear(l.unsaved)
	l.isUrgent = false
}

// Restore adds an incident from a row that Save produced. The next Save deletes a row that cannot be read.
func (l *Log) Restore(id string, row []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := new(Incident)
	if err := rowvalue.Decode(row, i); err != nil || i.ID != id || len(i.Phases) == 0 {
		i = &Incident{ID: id, Phases: make([]Phase, 1)}
		defer l.remove(i)
	}
	l.put(i)
	delete(l.unsaved, id)
}
