package assignor

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
)

// holders is a function that returns the members that are assigned the partition with the given index.
type holders func(index int32) []int32

// list returns each member's assignment. All assignments share two backing arrays.
func (t *table) list(of holders) [][]groups.TopicPartitions {
	partitions, topics := t.sizes(of)
	lists, row := make([]groups.TopicPartitions, sum(topics)), make([]int32, sum(partitions))
	out, rows := make([][]groups.TopicPartitions, len(t.members)), make([][]int32, len(t.members))
	free := lists
	for m := range t.members {
		if topics[m] == 0 {
			continue
		}
		out[t.members[m].index], free = free[:0:topics[m]], free[topics[m]:]
		rows[m], row = row[:0:partitions[m]], row[partitions[m]:]
	}
	for i := range t.topics {
		t.addTopic(int32(i), of, out, rows)
	}
	for i := range lists {
		lists[i].Partitions = slices.Clip(lists[i].Partitions)
	}
	if t.keepsDeleted {
		t.addDeleted(out)
	}
	return out
}

func (t *table) addDeleted(out [][]groups.TopicPartitions) {
	for _, m := range t.members {
		for i := range m.had {
			k := keyOf(&m.had[i])
			if t.indexOf(k) >= 0 {
				continue
			}
			at, _ := slices.BinarySearchFunc(out[m.index], k, compareToKey)
			out[m.index] = slices.Insert(out[m.index], at, m.had[i])
		}
	}
}

// addTopic appends a topic to the assignment of each member that holds partitions of it. rows[m] is the free space for
// member m's next partitions.
func (t *table) addTopic(topic int32, of holders, out [][]groups.TopicPartitions, rows [][]int32) {
	x := &t.topics[topic]
	for p := range x.partitions {
		for _, m := range of(x.first + p) {
			list := &out[t.members[m].index]
			if n := len(*list); n == 0 || keyOf(&(*list)[n-1]) != x.key {
				*list = append(*list, groups.TopicPartitions{TopicID: x.id, Topic: x.name, Partitions: rows[m]})
			}
			last := &(*list)[len(*list)-1]
			last.Partitions = append(last.Partitions, p)
			rows[m] = last.Partitions[len(last.Partitions):]
		}
	}
}

// sizes returns the number of partitions and the number of topics assigned to each member.
func (t *table) sizes(of holders) (partitions, topics []int32) {
	n := len(t.members)
	all := make([]int32, 3*n)
	partitions, topics, seen := all[:n], all[n:2*n], all[2*n:]
	for i := range t.topics {
		x := &t.topics[i]
		for p := range x.partitions {
			for _, m := range of(x.first + p) {
				partitions[m]++
				if seen[m] != int32(i)+1 {
					seen[m] = int32(i) + 1
					topics[m]++
				}
			}
		}
	}
	return partitions, topics
}

func sum(counts []int32) (n int) {
	for _, c := range counts {
		n += int(c)
	}
	return n
}

func sameLists(a, b [][]groups.TopicPartitions) bool {
	return slices.EqualFunc(a, b, func(x, y []groups.TopicPartitions) bool {
		return slices.EqualFunc(x, y, func(p, q groups.TopicPartitions) bool {
			return keyOf(&p) == keyOf(&q) && slices.Equal(p.Partitions, q.Partitions)
		})
	})
}
