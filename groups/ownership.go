package groups

import (
	"bytes"
	"fmt"
	"slices"
	"sort"

	"github.com/kraftside/kraftside/internal/kafka"
)

// ownership knows which members of a consumer group own a partition. A member owns it if
// the partition is assigned to it, or if it still has to give the partition up.
//
// Kafka keeps one epoch per partition (ConsumerGroup.addPartitionEpochs), and that epoch
// depends on the order of earlier records. Here ownership depends on the members alone,
// so that it can be restored from them. It finds the same error: a partition is given to
// a member while another member has it at the same or a later epoch.
type ownership struct {
	by map[ownedPartition]string
	// more holds further owners of a partition, beside the one in by. It is empty unless
	// the log has anomalies, or is compacted while it is read.
	more map[ownedPartition][]string
}

type ownedPartition struct {
	topic     kafka.TopicID
	partition int32
}

// reown has the member own what n does, in place of what old did.
//
// A rebalance writes the assignment of every member anew, and moves few partitions. While no partition has two
// owners, one that a member keeps can show no anomaly, so only the difference is looked at. It comes to
// the same as disown and own: TestDifferenceIsWhole.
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
	beyond(old.Assigned, n.Assigned, lose)
	beyond(old.PendingRevocation, n.PendingRevocation, lose)
	beyond(n.Assigned, old.Assigned, gain)
	beyond(n.PendingRevocation, old.PendingRevocation, gain)
}

// beyond calls each with the partitions of a that b lacks; with more of a, if b has a topic twice. Both are sorted.
func beyond(a, b []TopicPartitions, each func(ownedPartition)) {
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
				each(ownedPartition{*topic, p})
			}
		}
	}
}

// owns reports whether owned yields the partition.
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

// own adds what the member owns.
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
				"partition %d of topic %s goes to member %.64q at epoch %d, and member %.64q has it at epoch %d",
				p.partition, p.topic, n.ID, n.Epoch, other, o.Epoch))
		}
	}
}

// disown takes back own.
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

// add makes the member an owner and returns the others, sorted.
func (o *ownership) add(p ownedPartition, member string) (others []string) {
	first, owned := o.by[p]
	if !owned {
		o.by[p] = member
	}
	if !owned || first == member && len(o.more) == 0 {
		return nil
	}
	// Several owners are rare, so this part may be slow.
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

// Owners are the members of a consumer group that own one of the partitions,
// sorted by id. It costs less than to look for them in Freeze.
func (s *Shard) Owners(id string, of []TopicPartitions) (owners []*Member) {
	g := s.groups[id]
	if g == nil || g.modern == nil {
		return nil
	}
	g.modern.shown = true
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
