package baseline

import (
	"sync"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
)

// Registry holds the profiles of all followed groups. It is safe for concurrent use. The zero value is empty, and Read also
// accepts a nil Registry.
type Registry struct {
	mu      sync.Mutex
	entries map[string]*Profile
	// last caches the entry of lastGroup, because a client commits all of its partitions together.
	last      *Profile
	lastGroup string
}

// Read copies a group's profile to out, and reuses its memory. If there is no profile, out is empty afterward.
func (r *Registry) Read(group string, out *Profile) {
	var none Profile
	if r == nil {
		none.copyTo(out)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.entries[group]; e != nil {
		e.copyTo(out)
	} else {
		none.copyTo(out)
	}
}

// Update calls change with the profile of a group in a __consumer_offsets partition, and creates the profile if necessary.
// change must not retain the profile or call the Registry.
func (r *Registry) Update(group string, partition int32, change func(*Profile)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entry(group)
	e.Partition, e.isSaved = partition, false
	change(e)
}

func (r *Registry) entry(group string) *Profile {
	if r.last != nil && r.lastGroup == group {
		return r.last
	}
	e := r.entries[group]
	if e == nil {
		if e = new(Profile); r.entries == nil {
			r.entries = make(map[string]*Profile)
		}
		r.entries[group] = e
	}
	r.last, r.lastGroup = e, group
	return e
}

// Delete forgets a group.
func (r *Registry) Delete(group string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.entries, group)
	r.last = nil
}

// Select returns the IDs of the groups whose profile matches. isSaved reports whether Row has been called since the
// profile last changed.
func (r *Registry) Select(matches func(group string, p *Profile, isSaved bool) bool) (groups []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for group, e := range r.entries {
		if matches(group, e, e.isSaved) {
			groups = append(groups, group)
		}
	}
	return groups
}

// OfPartition returns copies of up to limit profiles in a __consumer_offsets partition, by group ID.
func (r *Registry) OfPartition(partition int32, limit int) map[string]*Profile {
	copies := make(map[string]*Profile)
	groups := r.Select(func(_ string, p *Profile, _ bool) bool { return p.Partition == partition })
	for _, group := range groups[:min(len(groups), limit)] {
		copies[group] = new(Profile)
		r.Read(group, copies[group])
	}
	return copies
}

// Row returns the storage row of a group's profile, or nil if there is none. The profile counts as saved afterward.
func (r *Registry) Row(group string) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[group]
	if e == nil {
		return nil
	}
	e.isSaved = true
	return rowvalue.Encode(e)
}

// Restore adds a profile from a result of Row, and reports whether the row was valid.
func (r *Registry) Restore(group string, row []byte) bool {
	var p Profile
	if rowvalue.Decode(row, &p) != nil || !p.isValid() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p.isSaved = true
	*r.entry(group) = p
	return true
}

// Adopt replaces a group's profile with the profile from a peer that has watched it for longer. It does nothing for a group
// that has no profile here, because the group may have been deleted since.
func (r *Registry) Adopt(group string, theirs *Profile) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[group]
	if e == nil || theirs == nil || !theirs.isValid() {
		return
	}
	own := e.Activity
	theirs.Partition, theirs.Pauses = e.Partition, e.Pauses
	theirs.SetMembers(own.MembersSince, int(own.Members), 0) // in case this sidecar has read further
	*e = *theirs
	e.isSaved = false
}

// isValid reports whether a decoded profile is within the limits on which the methods rely.
func (p *Profile) isValid() bool {
	a := &p.Activity
	return len(p.Topics) <= maxTopics+1 && len(a.Cycles) <= maxCycles && len(a.Breaks) <= maxBreaks && p.TimeLag.LastAt >= 0
}
