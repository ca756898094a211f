package assignor

import (
	"math"
	"slices"
)

// simple distributes partitions evenly among the members of a share group (SimpleAssignor). It assumes that new
// partitions already have share state, because the coordinator initializes that state and then recomputes the
// assignment.
func (a *Assignor) simple() error {
	t := &a.table
	a.hashMembers(func(hash uint32) uint64 { return timelineBucket(hash, len(t.members)) })
	t.sharers = make([][]int32, len(t.owner))
	switch {
	case len(t.owner) == 0:
	case t.same:
		a.simpleHomogeneous()
	default:
		a.simpleHeterogeneous()
	}
	return nil
}

// simpleHomogeneous computes a share group's assignment for members with identical subscriptions, treating the
// partitions of all topics as one pool (SimpleHomogeneousAssignmentBuilder).
func (a *Assignor) simpleHomogeneous() {
	t := &a.table
	p := newPool(t, func(at int32) uint32 { // TopicIdPartition.hashCode
		x := &t.topics[t.topicAt(at)]
		return 31*hashOfID(x.id) + uint32(at-x.first)
	})
	for i := range t.members {
		had := t.members[i].had
		for _, e := range a.hashTopics(had) {
			if topic := t.indexOf(keyOf(&had[e.index])); topic >= 0 {
				p.hold(int32(i), topic, a.hashPartitions(had[e.index].Partitions))
			}
		}
	}
	p.share(upTo(len(t.members)), a.partitionsByName())
}

// partitionsByName returns all partitions grouped by topic, in the iteration order of the set of subscribed topic
// names.
func (a *Assignor) partitionsByName() (partitions []int32) {
	t := &a.table
	names := t.members[0].names
	entries := make([]entry, 0, len(t.topics))
	for _, name := range names {
		if x := a.topic(name); x.partitions > 0 {
			entries = append(entries, entry{bucket(x.hash, copiedCapacity(len(names))), t.indexOf(x.key)})
		}
	}
	a.ties.sort(entries)
	for _, e := range entries {
		partitions = append(partitions, t.partitionsOf(e.index)...)
	}
	return partitions
}

// simpleHeterogeneous assigns each topic of a share group separately (SimpleHeterogeneousAssignmentBuilder). It never
// visits deleted topics, so members keep their partitions of deleted topics.
func (a *Assignor) simpleHeterogeneous() {
	t := &a.table
	t.keepsDeleted = true
	for topic, subscribers := range t.subscribers() {
		x := &t.topics[topic]
		p := newPool(t, func(at int32) uint32 { return uint32(at - x.first) })
		for i := range t.members {
			had := t.members[i].had
			if j, ok := slices.BinarySearchFunc(had, x.key, compareToKey); ok {
				p.hold(int32(i), int32(topic), a.hashPartitions(had[j].Partitions))
			}
		}
		p.share(subscribers, t.partitionsOf(int32(topic)))
	}
}

// pool is a set of partitions that the share group assignor distributes among members.
type pool struct {
	*table
	hash  func(at int32) uint32 // Java hash code of a partition in Kafka's sets
	held  [][]int32             // each member's partitions, in insertion order
	order []int32               // all partitions, in insertion order
}

func newPool(t *table, hash func(at int32) uint32) *pool {
	return &pool{table: t, hash: hash, held: make([][]int32, len(t.members))}
}

// hold records that member m was previously assigned the given partitions of one topic.
func (p *pool) hold(m, topic int32, partitions []entry) {
	row := p.row(topic)
	for _, e := range partitions {
		if !inside(row, e.index) {
			continue
		}
		at := p.topics[topic].first + e.index
		if len(p.sharers[at]) == 0 {
			p.order = append(p.order, at)
		}
		p.give(at, m)
	}
}

func (p *pool) give(at, m int32) {
	p.sharers[at] = append(p.sharers[at], m)
	p.held[m] = append(p.held[m], at)
}

func (p *pool) take(at, m int32) {
	drop := func(list []int32, x int32) []int32 {
		i := slices.Index(list, x)
		return slices.Delete(list, i, i+1)
	}
	p.sharers[at], p.held[m] = drop(p.sharers[at], m), drop(p.held[m], at)
}

// share gives each member its quota of partitions, and each partition the same number of members.
func (p *pool) share(members, partitions []int32) {
	for _, at := range partitions {
		if len(p.sharers[at]) == 0 {
			p.order = append(p.order, at)
		}
	}
	sharing := (len(members) + len(partitions) - 1) / len(partitions)
	parts := make([]int, len(p.members))
	each := float64(sharing*len(partitions)) / float64(len(members))
	for i, m := range members {
		parts[m] = int(math.Ceil(each*float64(i+1)) - math.Ceil(each*float64(i)))
	}
	p.cut(parts, sharing)
	p.fill(parts, sharing)
}

// cut revokes partitions from members that are over quota, and removes members from partitions that have too many
// members. quotas holds each member's quota, and perPartition is the number of members allowed per partition.
func (p *pool) cut(quotas []int, perPartition int) {
	for m, held := range p.held {
		if len(held) > quotas[m] {
			for _, at := range inSet(held, grownCapacity(len(held)), p.hash)[:len(held)-quotas[m]] {
				p.take(at, int32(m))
			}
		}
	}
	for _, at := range p.order {
		if sharers := p.sharers[at]; len(sharers) > perPartition {
			for _, m := range inSet(sharers, grownCapacity(len(sharers)), func(m int32) uint32 { return uint32(m) })[:len(sharers)-perPartition] {
				p.take(at, m)
			}
		}
	}
}

// fill assigns members that are under quota to partitions that have too few members. quotas holds each member's quota,
// and perPartition is the number of members wanted per partition.
func (p *pool) fill(quotas []int, perPartition int) {
	var t turns
	for m, quota := range quotas {
		if len(p.held[m]) < quota {
			t.members = append(t.members, int32(m))
		}
	}
	slices.Reverse(p.order) // computeIfAbsent inserts at the head of a bucket
	for _, at := range inSet(p.order, reservedCapacity(len(p.order)), p.hash) {
		for len(p.sharers[at]) < perPartition {
			m := t.take()
			if m == noMember {
				break
			}
			if !slices.Contains(p.sharers[at], m) {
				p.give(at, m)
				t.took(len(p.held[m]) == quotas[m])
			}
		}
	}
}

// turns iterates over members round-robin until a full pass assigns no partition.
type turns struct {
	members []int32
	next    int
	some    bool // whether the current pass has assigned anything
}

// take returns the next member, or noMember if the iteration is over.
func (t *turns) take() int32 {
	if t.next == len(t.members) && t.some {
		t.next, t.some = 0, false
	}
	if t.next == len(t.members) {
		return noMember
	}
	t.next++
	return t.members[t.next-1]
}

// took records that the member last returned by take was assigned a partition. If full is true, that member has reached
// its quota and leaves the rotation.
func (t *turns) took(full bool) {
	t.some = true
	if full {
		t.next--
		t.members = slices.Delete(t.members, t.next, t.next+1)
	}
}
