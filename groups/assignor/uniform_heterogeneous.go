package assignor

import (
	"cmp"
	"slices"
)

// maxRounds limits the passes that the heterogeneous uniform assignor makes over the topics when balancing.
const maxRounds = 16

// uniformHeterogeneous computes the uniform assignment for members with different subscriptions
// (UniformHeterogeneousAssignmentBuilder). It assigns free partitions to the least loaded members. It then takes
// partitions from the most loaded members until each topic's subscribers are within one partition of each other, or
// nothing can be moved.
func (a *Assignor) uniformHeterogeneous() {
	t := &a.table
	b := balancer{table: t, subscribers: t.subscribers(), last: make([]int32, len(t.members)),
		held: make([]int32, len(t.members))}
	for _, m := range t.owner {
		if m != noMember {
			b.held[m]++
		}
	}
	order := b.order()
	for _, topic := range order {
		b.fill(topic)
	}
	order = slices.DeleteFunc(order, func(topic int32) bool { return len(b.subscribers[topic]) < 2 })
	b.balance(order)
}

// balancer moves partitions between subscribers, one topic at a time.
type balancer struct {
	*table
	subscribers [][]int32 // subscribers of each topic
	levels
	// last and below form a linked list of each member's original partitions of the current topic. last[m] is the
	// highest one that member m still has, and below[p] is the same member's next lower partition.
	last, below []int32
}

// order returns the topics in descending order of partitions per subscriber.
func (b *balancer) order() []int32 {
	order := upTo(len(b.topics))
	slices.SortFunc(order, func(x, y int32) int {
		return cmp.Or(
			cmp.Compare(b.perSubscriber(y), b.perSubscriber(x)),
			cmp.Compare(len(b.subscribers[x]), len(b.subscribers[y])),
			compareIDs(b.topics[x].id, b.topics[y].id))
	})
	return order
}

func (b *balancer) perSubscriber(topic int32) float64 {
	return float64(b.topics[topic].partitions) / float64(len(b.subscribers[topic]))
}

// fill assigns a topic's free partitions to its least loaded subscribers.
func (b *balancer) fill(topic int32) {
	row := b.row(topic)
	if !slices.Contains(row, noMember) {
		return
	}
	b.levels.start(b.subscribers[topic])
	for p, m := range row {
		if m == noMember {
			row[p] = b.least()
			b.held[row[p]]++
		}
	}
}

// balance cycles through the topics until a full pass moves nothing, or for at most maxRounds passes.
func (b *balancer) balance(order []int32) {
	lastMoved := -1
	for range maxRounds {
		for i, topic := range order {
			if i == lastMoved {
				return
			}
			if b.move(topic) || lastMoved < 0 {
				lastMoved = i
			}
		}
	}
}

// move moves a topic's partitions away from the most loaded members, highest partition first. It reports whether any
// partition moved.
func (b *balancer) move(topic int32) (moved bool) {
	if b.levels.start(b.subscribers[topic]) <= 1 {
		return false
	}
	row := b.row(topic)
	b.link(row)
	for !b.even() {
		p := b.takeFromMost()
		if p == noMember {
			break
		}
		to := b.least()
		if b.even() {
			break
		}
		b.held[row[p]]--
		b.held[to]++
		row[p], moved = to, true
	}
	return moved
}

// takeFromMost removes the next partition to move from one of the most loaded members, and returns that partition. It
// returns noMember if no member has a partition to spare.
func (b *balancer) takeFromMost() int32 {
	for !b.even() {
		from := b.most()
		if from == noMember {
			break
		}
		if p := b.last[from]; p != noMember {
			b.last[from] = b.below[p]
			return p
		}
		b.exclude()
	}
	return noMember
}

// link builds a linked list of each member's partitions of one topic, in b.last and b.below. row holds the owner of
// each partition.
func (b *balancer) link(row []int32) {
	for i := range b.last {
		b.last[i] = noMember
	}
	b.below = slices.Grow(b.below[:0], len(row))[:len(row)]
	for p, m := range row {
		b.below[p], b.last[m] = b.last[m], int32(p)
	}
}
