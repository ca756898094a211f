package assignor

import (
	"cmp"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// byRange assigns each subscriber of a topic a contiguous range of its partitions (RangeAssignor). It ignores the
// previous assignment.
func (a *Assignor) byRange() error {
	t := &a.table
	t.sortMembers()
	t.clear()
	topics := make([]ranges, len(t.topics))
	for i, subscribers := range t.subscribers() {
		topics[i] = t.newRanges(int32(i), subscribers)
	}
	if t.racks != nil {
		t.rangesByRack(topics)
	}
	for i := range topics {
		topics[i].fill(func(int32, int32) bool { return true })
	}
	return nil
}

// ranges holds the range assignor's state for one topic.
type ranges struct {
	*table
	first       int32 // index of the topic's first partition in table.owner
	row         []int32
	subscribers []int32
	given       []int // partitions assigned to each subscriber so far
	each, extra int   // base quota, and the number of subscribers that get one extra
}

func (t *table) newRanges(topic int32, subscribers []int32) ranges {
	row := t.row(topic)
	return ranges{
		table: t, first: t.topics[topic].first, row: row, subscribers: subscribers, given: make([]int, len(subscribers)),
		each: len(row) / len(subscribers), extra: len(row) % len(subscribers),
	}
}

// room returns how many more partitions a subscriber may be assigned.
func (r *ranges) room(subscriber int) int {
	return max(0, r.each+min(r.extra, 1)-r.given[subscriber])
}

// fill assigns each subscriber, up to its quota, the lowest unassigned partitions for which allowed returns true.
func (r *ranges) fill(allowed func(m, index int32) bool) {
	free := 0
	for i, m := range r.subscribers {
		room, got := r.room(i), 0
		for free < len(r.row) && r.row[free] != noMember {
			free++
		}
		for p := free; p < len(r.row) && got < room; p++ {
			if r.row[p] == noMember && allowed(m, r.first+int32(p)) {
				r.row[p] = m
				got++
			}
		}
		r.note(i, got)
	}
}

// note records that a subscriber was assigned the given number of partitions.
func (r *ranges) note(subscriber, partitions int) {
	r.given[subscriber] += partitions
	if partitions > 0 && r.given[subscriber] > r.each {
		r.extra--
	}
}

// sortMembers sorts static members first, by instance ID, followed by the others by member ID.
func (t *table) sortMembers() {
	sorting.Func(t.members, func(x, y member) int {
		return cmp.Or(staticFirst(x, y), strings.Compare(x.InstanceID, y.InstanceID), strings.Compare(x.ID, y.ID))
	})
}

func staticFirst(x, y member) int {
	switch {
	case x.InstanceID != "" && y.InstanceID == "":
		return -1
	case x.InstanceID == "" && y.InstanceID != "":
		return 1
	}
	return 0
}
