package assignor

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// dealByRack assigns free partitions to members in a matching rack, starting with the partitions that match the fewest
// members. It returns the partitions that remain unassigned.
func (d *dealer) dealByRack(free []int32) []int32 {
	near := make(map[int32]int, len(free))
	for _, at := range free {
		for m := range d.members {
			if d.inRack(int32(m), at) {
				near[at]++
			}
		}
	}
	sorting.StableFunc(free, func(x, y int32) int { return cmp.Compare(near[x], near[y]) })
	next := 0 // index into d.below
	return slices.DeleteFunc(free, func(at int32) bool {
		m := d.matchBelow(at, &next)
		if m == noMember {
			m = d.matchExactly(at)
		}
		if m == noMember {
			return false
		}
		d.give(at, m)
		return true
	})
}

// inRack reports whether member m has a rack and the partition with the given index has a replica in that rack.
func (t *table) inRack(m, index int32) bool {
	return t.members[m].RackID != "" && t.rackMatches(m, index)
}

// matchBelow picks a member that is under the minimum quota and whose rack matches the partition, searching d.below
// from index *next. It returns noMember if there is none.
func (d *dealer) matchBelow(partition int32, next *int) int32 {
	for i := range d.below {
		i = (*next + i) % len(d.below)
		m := d.below[i]
		if !d.inRack(m, partition) {
			continue
		}
		if d.held[m]+1 < d.least {
			i++
		} else {
			d.below = slices.Delete(d.below, i, i+1)
			if d.extra > 0 {
				d.exactly = append(d.exactly, m)
			}
		}
		*next = 0
		if len(d.below) > 0 {
			*next = i % len(d.below)
		}
		return m
	}
	return noMember
}

// matchExactly picks a member whose rack matches the partition and that may take an extra partition. It returns
// noMember if there is none.
func (d *dealer) matchExactly(partition int32) int32 {
	i := slices.IndexFunc(d.exactly, func(m int32) bool { return d.inRack(m, partition) })
	if i < 0 {
		return noMember
	}
	m := d.exactly[i]
	d.exactly = slices.Delete(d.exactly, i, i+1)
	d.tookExtra()
	return m
}
