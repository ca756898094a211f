package assignor

import (
	"cmp"
	"slices"
)

// levels chooses which member receives the next partition and which member loses one. It cycles through the least
// loaded members, a set that grows as they catch up with other members, and does the same for the most loaded members.
// It mirrors Kafka's MemberAssignmentBalancer, because the order among equally loaded members determines which
// partitions move.
type levels struct {
	members []int32 // sorted by ascending load
	held    []int32 // partition count of each group member, across all topics

	low              int32 // load of the members that are receiving partitions
	lowEnd, nextLow  int   // those members are members[:lowEnd]
	high             int32 // load of the members that are losing partitions
	highStart        int   // those members are members[highStart:highEnd]
	highEnd, nextTop int
}

// start resets l for a new set of members. It returns the difference between the highest and lowest load.
func (l *levels) start(members []int32) int32 {
	held := l.held
	l.members = append(l.members[:0], members...)
	slices.SortFunc(l.members, func(x, y int32) int { return cmp.Or(cmp.Compare(held[x], held[y]), cmp.Compare(x, y)) })
	n := len(l.members)
	fewest, most := held[l.members[0]], held[l.members[n-1]]
	l.low, l.lowEnd, l.nextLow = fewest-1, 0, 0
	l.high, l.highStart, l.highEnd, l.nextTop = most+1, n, n, n-1
	return most - fewest
}

// even reports whether the members' loads differ by at most one partition, so that nothing is left to move.
func (l *levels) even() bool { return l.high-l.low <= 1 }

// least returns the least loaded member, which receives the next partition.
func (l *levels) least() int32 {
	if l.nextLow >= l.lowEnd {
		l.low++
		for l.lowEnd < len(l.members) && l.held[l.members[l.lowEnd]] == l.low {
			l.lowEnd++
		}
		l.nextLow = 0
	}
	l.nextLow++
	return l.members[l.nextLow-1]
}

// most returns the most loaded member, which loses the next partition, or noMember if there is none.
func (l *levels) most() int32 {
	if l.nextTop < l.highStart {
		l.lower()
	}
	if l.nextTop < 0 {
		return noMember
	}
	l.nextTop--
	return l.members[l.nextTop+1]
}

// lower moves the set of most loaded members down to the next load level, and adds the members that are already at that
// level.
func (l *levels) lower() {
	if l.highEnd <= l.highStart && l.highStart > 0 { // all members at this level were excluded
		l.high = l.held[l.members[l.highStart-1]]
	} else {
		l.high--
	}
	for l.highStart > 0 && l.held[l.members[l.highStart-1]] == l.high {
		l.highStart--
	}
	l.nextTop = l.highEnd - 1
}

// exclude removes from consideration the member returned by the last call to levels.most, because that member has no
// partition of the topic to revoke.
func (l *levels) exclude() {
	l.highEnd--
	l.members[l.nextTop+1], l.members[l.highEnd] = l.members[l.highEnd], l.members[l.nextTop+1]
}
