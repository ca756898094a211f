package assignor

import (
	"errors"

	"github.com/kraftside/kraftside/groups"
)

// errLeftover mirrors the failure of Kafka's assignor when the members' target assignments conflict.
var errLeftover = errors.New("cannot compute a uniform assignment because two members own the same partition")

// uniform balances the members to within one partition while preserving as much of the previous assignment as possible
// (UniformAssignor).
func (a *Assignor) uniform() error {
	a.hashMembers(func(hash uint32) uint64 { return timelineBucket(hash, len(a.table.members)) })
	a.table.hold(member.has)
	if a.table.same {
		return a.uniformHomogeneous()
	}
	a.uniformHeterogeneous()
	return nil
}

// hashMembers sorts the members into Java HashMap iteration order. Members in the same bucket are in insertion order,
// which the insertionOrder function approximates.
func (a *Assignor) hashMembers(insertionOrder func(hash uint32) uint64) {
	t := &a.table
	entries, byIndex := make([]entry, len(t.members)), make([]member, len(t.members))
	for _, m := range t.members {
		hash := hashOfString(m.ID)
		entries[m.index] = entry{bucket(hash, grownCapacity(len(entries)))<<32 | insertionOrder(hash), m.index}
		byIndex[m.index] = m
	}
	a.ties.sort(entries)
	for i, e := range entries {
		t.members[i] = byIndex[e.index]
	}
}

// hold gives each member its previously assigned partitions, but only of the topics for which allowed returns true.
func (t *table) hold(allowed func(m member, topic int32) bool) {
	t.clear()
	for i := range t.members {
		m := &t.members[i]
		for j := range m.had {
			topic := t.indexOf(keyOf(&m.had[j]))
			if topic < 0 || !allowed(*m, topic) {
				continue
			}
			row := t.row(topic)
			for _, p := range m.had[j].Partitions {
				if inside(row, p) {
					row[p] = int32(i)
				}
			}
		}
	}
}

// inside reports whether partition is a valid index into row, which has one element per partition of a topic. Partition
// numbers from the log may be invalid.
func inside(row []int32, partition int32) bool { return uint32(partition) < uint32(len(row)) }

// uniformHomogeneous computes the uniform assignment for members with identical subscriptions
// (UniformHomogeneousAssignmentBuilder). Members that are over quota keep their first partitions, and the freed
// partitions go to the other members.
func (a *Assignor) uniformHomogeneous() error {
	t := &a.table
	free := a.unowned()
	share, extra := len(t.owner)/len(t.members), len(t.owner)%len(t.members)
	room := make([]int, len(t.members))
	for i := range t.members {
		most := share + min(extra, 1)
		room[i], free = a.keep(int32(i), most, free)
		switch {
		case extra == 0:
		case room[i] > 0 && len(t.members)-i > extra: // leave the extra partition to a member that already has it
			room[i]--
		default:
			extra--
		}
	}
	for i, n := range room {
		for ; n > 0 && len(free) > 0; n-- {
			t.owner[free[0]] = int32(i)
			free = free[1:]
		}
	}
	if len(free) > 0 {
		return errLeftover
	}
	return nil
}

// unowned returns the unassigned partitions grouped by topic, in the iteration order of Kafka's set of subscribed
// topics.
func (a *Assignor) unowned() (free []int32) {
	t := &a.table
	s := t.members[0].subscription
	entries := make([]entry, 0, len(t.topics))
	for _, name := range s.names {
		if x := a.topic(name); x.partitions > 0 {
			at := bucket(hashOfID(x.id), copiedCapacity(len(s.names)))<<32 | bucket(x.hash, copiedCapacity(len(s.names)))
			entries = append(entries, entry{at, t.indexOf(x.key)})
		}
	}
	a.ties.sort(entries)
	for _, e := range entries {
		first := t.topics[e.index].first
		for p, m := range t.row(e.index) {
			if m == noMember {
				free = append(free, first+int32(p))
			}
		}
	}
	return free
}

// keep lets member m retain up to limit partitions, and appends its other partitions to free. It returns the member's
// remaining capacity and the extended free list.
func (a *Assignor) keep(m int32, limit int, free []int32) (room int, _ []int32) {
	had := a.table.members[m].had
	if held := a.table.count(had); held <= limit {
		return limit - held, free
	}
	for _, e := range a.hashTopics(had) {
		topic := a.table.indexOf(keyOf(&had[e.index]))
		if topic < 0 {
			continue
		}
		partitions := had[e.index].Partitions
		kept := min(limit, len(partitions))
		if kept < len(partitions) {
			free = a.table.release(m, topic, a.hashPartitions(partitions)[kept:], free)
		}
		limit -= kept
	}
	return 0, free
}

// count returns the number of partitions in list that belong to topics in the table.
func (t *table) count(list []groups.TopicPartitions) (n int) {
	for i := range list {
		if t.indexOf(keyOf(&list[i])) >= 0 {
			n += len(list[i].Partitions)
		}
	}
	return n
}

// release revokes partitions of a topic from a member and appends them to free.
func (t *table) release(m, topic int32, partitions []entry, free []int32) []int32 {
	row := t.row(topic)
	for _, p := range partitions {
		if inside(row, p.index) && row[p.index] == m {
			row[p.index] = noMember
			free = append(free, t.topics[topic].first+p.index)
		}
	}
	return free
}

// hashTopics returns a member's topics in the iteration order of the map that the coordinator loads them into.
func (a *Assignor) hashTopics(list []groups.TopicPartitions) []entry {
	entries := make([]entry, len(list))
	for i := range list {
		entries[i] = entry{bucket(hashOfID(list[i].TopicID), grownCapacity(len(list))), int32(i)}
	}
	a.ties.sort(entries)
	return entries
}

// hashPartitions returns partitions in the iteration order of the set that the coordinator loads them into.
func (a *Assignor) hashPartitions(partitions []int32) []entry {
	entries := make([]entry, len(partitions))
	for i, p := range partitions {
		entries[i] = entry{bucket(uint32(p), copiedCapacity(len(partitions))), p}
	}
	a.ties.sort(entries)
	return entries
}
