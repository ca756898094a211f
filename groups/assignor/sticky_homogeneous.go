package assignor

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// stickyHomogeneous computes the sticky assignment for members with identical subscriptions
// (ConstrainedAssignmentBuilder). If the partitions do not divide evenly, the first members that already have one
// partition more than the minimum quota keep that extra partition.
func (a *Assignor) stickyHomogeneous() error {
	t := &a.table
	t.revokeRackMismatches()
	d := dealer{table: t, least: len(t.owner) / len(t.members), extra: len(t.owner) % len(t.members)}
	d.cut()
	t.sortByID(d.below)
	t.sortByID(d.exactly)
	free := t.free()
	if t.racks != nil {
		free = d.dealByRack(free)
	}
	return d.deal(free)
}

// dealer assigns partitions until every member has the minimum quota and some members have one extra partition.
type dealer struct {
	*table
	held         []int // partition count of each member
	least, extra int
	below        []int32 // members below the minimum quota
	exactly      []int32 // members at the minimum quota that may take an extra partition
}

// cut revokes the partitions that exceed each member's quota, keeping the lowest partition numbers.
func (d *dealer) cut() {
	owned := make([][]int32, len(d.members))
	for at, m := range d.owner {
		if m != noMember {
			owned[m] = append(owned[m], int32(at))
		}
	}
	d.held = make([]int, len(owned))
	for m, list := range owned {
		d.held[m] = d.part(int32(m), len(list))
		if d.held[m] == len(list) {
			continue
		}
		sorting.StableFunc(list, func(x, y int32) int { return cmp.Compare(d.partition(x), d.partition(y)) })
		for _, at := range list[d.held[m]:] {
			d.owner[at] = noMember
		}
	}
}

// part returns how many partitions member m keeps, given that it currently holds held partitions. If m may take more
// partitions, part adds m to d.below (under the minimum quota) or d.exactly (at the minimum quota).
func (d *dealer) part(m int32, held int) int {
	switch {
	case held < d.least:
		d.below = append(d.below, m)
		return held
	case held > d.least && d.extra > 0:
		d.tookExtra()
		return d.least + 1
	case d.extra > 0:
		d.exactly = append(d.exactly, m)
	}
	return d.least
}

func (d *dealer) tookExtra() {
	d.extra--
	if d.extra == 0 {
		d.exactly = d.exactly[:0]
	}
}

func (d *dealer) give(at, m int32) {
	d.owner[at] = m
	d.held[m]++
}

// deal assigns the free partitions round-robin to the members below the minimum quota, and then to the members that may
// take one extra partition.
func (d *dealer) deal(free []int32) error {
	for len(free) > 0 && len(d.below) > 0 {
		turn := d.below[:min(len(d.below), len(free))]
		for i, m := range turn {
			d.give(free[i], m)
			if d.held[m] == d.least {
				d.exactly = append(d.exactly, m)
			}
		}
		free = free[len(turn):]
		d.below = slices.DeleteFunc(d.below, func(m int32) bool { return d.held[m] == d.least })
	}
	if len(free) > len(d.exactly) {
		return errLeftover
	}
	for i, at := range free {
		d.give(at, d.exactly[i])
	}
	return nil
}

// free returns the unassigned partitions, ordered by topic.
func (t *table) free() (free []int32) {
	for at, m := range t.owner {
		if m == noMember {
			free = append(free, int32(at))
		}
	}
	return free
}

func (t *table) sortByID(members []int32) {
	slices.SortFunc(members, func(x, y int32) int { return cmp.Compare(t.members[x].ID, t.members[y].ID) })
}
