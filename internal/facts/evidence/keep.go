package evidence

import (
	"slices"

	"github.com/kraftside/kraftside/web/api"
)

// This file limits the rows of a problem, and accumulates them over its life.

const (
	// MaxBytes limits the text of a problem's rows, and therefore what an incident stores.
	MaxBytes = 6 << 10
	// maxOfKind keeps a rolling restart or a noisy log from hiding the other kinds.
	maxOfKind = 5
)

// Limit sorts the rows, and returns the best ones within the limits. It omits empty and repeated rows, and modifies its argument.
func Limit(rows []api.EvidenceRow) (kept []api.EvidenceRow) {
	Sort(rows)
	room, ofKind := MaxBytes, make(map[string]int)
	for i := range rows {
		r := &rows[i]
		isRepeated := slices.ContainsFunc(kept, func(other api.EvidenceRow) bool { return other.ID == r.ID })
		if size := sizeOf(r); size > 0 && size <= room && ofKind[r.Kind] < maxOfKind && !isRepeated {
			kept, room = append(kept, *r), room-size
			ofKind[r.Kind]++
		}
	}
	return kept
}

func sizeOf(r *api.EvidenceRow) int {
	size := len(r.Text)
	for _, t := range r.Times {
		size += len(t.Then)
	}
	for _, line := range r.UntrustedText {
		size += len(line)
	}
	return size
}

// IsState reports whether a row describes the problem at the time of one diagnosis. A repair changes such a row, but not an event.
func IsState(r api.EvidenceRow) bool { return r.At == 0 && r.Kind != Log }

// Merge returns the events of two observations of a problem, and the state of the first. It modifies neither.
func Merge(preferred, other []api.EvidenceRow) []api.EvidenceRow {
	all, hasState := slices.Clone(preferred), slices.ContainsFunc(preferred, IsState)
	for _, r := range other {
		i := slices.IndexFunc(all, func(known api.EvidenceRow) bool { return known.ID == r.ID })
		switch {
		case IsState(r) && hasState:
		case i < 0:
			r.Leads = false
			all = append(all, r)
		default: // a log line ranks lower once it has ended, as it does with the repair
			score, leads := max(all[i].Score, r.Score), all[i].Leads
			if r.Last > all[i].Last {
				all[i] = r
			}
			all[i].Score, all[i].Leads = score, leads
		}
	}
	return Limit(all)
}
