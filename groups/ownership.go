package groups

import (
	"bytes"
	"fmt"
	"slices"
	"sort"

	"github.com/kraftside/kraftside/kafka"
)

// ownership maps each partition to the consumer group members that own it. A member owns a partition that is assigned
// to it or pending revocation.
//
// Kafka tracks one epoch per partition (ConsumerGroup.addPartitionEpochs), whose value depends on the order of earlier
// records. This index depends only on the members, so it can be rebuilt from them. It detects the same error: a
// partition being assigned to one member while another owns it at the same or a later epoch.
type ownership struct {
	by map[ownedPartition]string
	// more holds a partition's owners in addition to the one in by. It is empty unless the log has anomalies or was
	// compacted while being read.
	more map[ownedPartition][]string
}

type ownedPartition struct {
	topic     kafka.TopicID
	partition int32
}

// reown updates the partition ownership index when a member's state changes from old to n.
//
// A rebalance rewrites every member's assignment but moves few partitions. As long as no partition has two owners, a
// retained partition cannot cause an anomaly, so only the difference is processed. The result is the same as calling
// disown and then own; see TestDifferenceIsWhole.
func (s *Shard) reown(g *group, old, n *Member) {
	if len(g.modern.owned.more) > 0 {
		s.disown(g.modern, old)
		s.own(g, n)
		return
	}
	lose := func(p ownedPartition) {
		if !n.owns(p) {
			g.modern.owned.remove(p, n.ID)
		}
	}
	gain := func(p ownedPartition) { s.claim(g, n, p) }
	difference(old.Assigned, n.Assigned, lose)
	difference(old.PendingRevocation, n.PendingRevocation, lose)
	difference(n.Assigned, old.Assigned, gain)
	difference(n.PendingRevocation, old.PendingRevocation, gain)
}

// difference calls visit for every partition that is in a but not in b. Both must be sorted. If b lists a topic twice,
// visit may also be called for partitions that are in b.
func difference(a, b []TopicPartitions, visit func(ownedPartition)) {
	if same(a, b) {
		return
	}
	for i := range a {
		topic := &a[i].TopicID
		for len(b) > 0 && b[0].TopicID != *topic && bytes.Compare(b[0].TopicID[:], topic[:]) < 0 {
			b = b[1:]
		}
		var others []int32
		if len(b) > 0 && b[0].TopicID == *topic {
			others = b[0].Partitions
		}
		if slices.Equal(a[i].Partitions, others) {
			continue
		}
		for _, p := range a[i].Partitions {
			for len(others) > 0 && others[0] < p {
				others = others[1:]
			}
			if len(others) == 0 || others[0] != p {
				visit(ownedPartition{*topic, p})
			}
		}
	}
}

// owns reports whether partition p is in the member's assignment or among its partitions pending revocation.
func (m *Member) owns(p ownedPartition) bool {
	for _, list := range [...][]TopicPartitions{m.Assigned, m.PendingRevocation} {
		i := sort.Search(len(list), func(i int) bool { return bytes.Compare(list[i].TopicID[:], p.topic[:]) >= 0 })
		for ; i < len(list) && list[i].TopicID == p.topic; i++ {
			if _, found := slices.BinarySearch(list[i].Partitions, p.partition); found {
				return true
			}
		}
	}
	return false
}

// own adds the member's partitions to the ownership index.
func (s *Shard) own(g *group, n *Member) {
	for p := range n.owned() {
		s.claim(g, n, p)
	}
}

func (s *Shard) claim(g *group, n *Member, p ownedPartition) {
	m := g.modern
	if m.owned.by == nil {
		m.owned.by = make(map[ownedPartition]string)
	}
	for _, other := range m.owned.add(p, n.ID) {
		if o := m.members[other]; o.Epoch >= n.Epoch {
			s.anomaly(PartitionOwned, g.id, fmt.Sprintf(
				"partition %d of topic %s is assigned to member %.64q at epoch %d, "+
					"but member %.64q still owns it at epoch %d",
				p.partition, p.topic, n.ID, n.Epoch, other, o.Epoch))
		}
	}
}

// disown removes the member's partitions from the ownership index.
func (s *Shard) disown(m *modernGroup, n *Member) {
	for p := range n.owned() {
		m.owned.remove(p, n.ID)
	}
}

// owned yields the partitions that the member owns.
func (m *Member) owned() func(yield func(ownedPartition) bool) {
	return func(yield func(ownedPartition) bool) {
		for _, list := range [...][]TopicPartitions{m.Assigned, m.PendingRevocation} {
			for i := range list {
				for _, p := range list[i].Partitions {
					if !yield(ownedPartition{list[i].TopicID, p}) {
						return
					}
				}
			}
		}
	}
}

// add makes member an owner of p and returns the other owners, sorted.
func (o *ownership) add(p ownedPartition, member string) (others []string) {
	first, owned := o.by[p]
	if !owned {
		o.by[p] = member
	}
	if !owned || first == member && len(o.more) == 0 {
		return nil
	}
	// Multiple owners are rare, so this path need not be fast.
	all := append([]string{first}, o.more[p]...)
	slices.Sort(all)
	i, found := slices.BinarySearch(all, member)
	if found {
		return slices.Delete(all, i, i+1)
	}
	if o.more == nil {
		o.more = make(map[ownedPartition][]string)
	}
	o.more[p] = append(o.more[p], member)
	return all
}

func (o *ownership) remove(p ownedPartition, member string) {
	rest := o.more[p]
	if first, owned := o.by[p]; owned && first == member {
		if len(rest) == 0 {
			delete(o.by, p)
			return
		}
		o.by[p], rest = rest[0], rest[1:]
	} else if i := slices.Index(rest, member); i >= 0 {
		rest = slices.Delete(rest, i, i+1)
	}
	if len(rest) == 0 {
		delete(o.more, p)
	} else {
		o.more[p] = rest
	}
}

// Owners returns the consumer group members that own any of the given partitions, sorted by ID. It is cheaper than
// searching the result of Freeze.
func (s *Shard) Owners(id string, of []TopicPartitions) (owners []*Member) {
	g := s.groups[id]
	if g == nil || g.modern == nil {
		return nil
	}
	g.modern.exposed = true
	o := &g.modern.owned
	var ids []string
	for i := range of {
		for _, n := range of[i].Partitions {
			p := ownedPartition{of[i].TopicID, n}
			if first, owned := o.by[p]; owned {
				ids = append(append(ids, first), o.more[p]...)
			}
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		owners = append(owners, g.modern.members[id])
	}
	return owners
}
