package history

import (
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// Lacks returns the offset below which the Log could use entries from another sidecar, or 0 if it needs none or has no
// room for more. next is the offset of the next metadata record to be read.
func (l *Log) Lacks(next kafka.Offset) kafka.Offset {
	switch {
	case l.Horizon == 0 || l.previous != nil || !l.hasRoom(0, 0):
		return 0
	case len(l.entries) == 0:
		return next
	case l.entries[0].Log != l.log || l.entries[0].beginsLog():
		return 0 // the offsets of an earlier log may not be comparable across sidecars
	}
	return l.entries[0].From
}

// hasRoom reports whether an entry of the maximum size fits after the given numbers of entries and changes are added.
func (l *Log) hasRoom(entries, changes int) bool {
	return len(l.entries)+entries < l.limits.Entries && l.size+changes+l.limits.Changes <= l.limits.All
}

// Adopt prepends another sidecar's entries, which must be the newest ones below the result of Lacks(next), newest
// first. It stops at an entry that is invalid or does not fit, and returns the entries that it added, oldest
// first. It does not change Horizon.
func (l *Log) Adopt(next kafka.Offset, older []*Entry) []*Entry {
	below, size, n := l.Lacks(next), 0, 0
	for _, e := range older {
		if !l.hasRoom(n, size) || e.From < 0 || e.From > e.Offset || e.Offset >= below ||
			len(e.Changes) == 0 || len(e.Changes) > l.limits.Changes {
			break
		}
		e.Log, below, size, n = l.log, e.From, size+len(e.Changes), n+1
	}
	added := slices.Clone(older[:n])
	slices.Reverse(added)
	l.entries = slices.Concat(added, l.entries)
	for _, e := range added {
		l.count(e, 1)
	}
	l.fresh = append(l.fresh, added...)
	return added
}
