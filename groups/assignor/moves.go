package assignor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// Move is the transfer of a partition, or of a streams task, from one member to another.
type Move struct {
	TopicID     kafka.TopicID
	Topic       string // set only in classic groups, as in groups.TopicPartitions
	Subtopology string // set instead of the topic for a task
	Partition   int32
	Standby     bool // whether the task is a standby task
	// From is nil if the partition was unassigned. To is nil if it becomes unassigned, because its topic no longer
	// exists or has no subscribers. If several members share a partition, as in a share group, From or To is also nil
	// when the number of those members changes.
	From, To *groups.Member
}

// Moves returns the differences between group g's existing assignment and the new assignment a, sorted by topic and
// partition. Standby tasks come last. g must be the group that the assignment was computed for.
func (a Assignment) Moves(g *groups.Group) []Move {
	if g.Type != groups.Streams {
		return movesOf(g.Members, func(i int) (before, after []groups.TopicPartitions) { return had(g, g.Members[i]), a.Members[i] })
	}
	active := movesOf(g.Members, func(i int) (before, after []groups.TopicPartitions) {
		return asPartitions(assignedTasks(g.Members[i]).Active), asPartitions(a.Tasks[i].Active)
	})
	standby := movesOf(g.Members, func(i int) (before, after []groups.TopicPartitions) {
		return asPartitions(assignedTasks(g.Members[i]).Standby), asPartitions(a.Tasks[i].Standby)
	})
	moves := append(active, standby...)
	for i := range moves {
		m := &moves[i]
		m.Subtopology, m.Topic, m.Standby = m.Topic, "", i >= len(active)
	}
	return moves
}

func movesOf(members []*groups.Member, lists func(member int) (before, after []groups.TopicPartitions)) (halves []Move) {
	for i, m := range members {
		before, after := lists(i)
		for _, p := range missing(before, after) {
			p.From = m
			halves = append(halves, p)
		}
		for _, p := range missing(after, before) {
			p.To = m
			halves = append(halves, p)
		}
	}
	sorting.Func(halves, func(a, b Move) int {
		if c := comparePartitions(a, b); c != 0 {
			return c
		}
		return strings.Compare(cmp.Or(a.From, a.To).ID, cmp.Or(b.From, b.To).ID)
	})
	return join(halves)
}

func comparePartitions(a, b Move) int {
	if c := (key{a.TopicID, a.Topic}).compare(key{b.TopicID, b.Topic}); c != 0 {
		return c
	}
	return cmp.Compare(a.Partition, b.Partition)
}

func compareToKey(p groups.TopicPartitions, k key) int { return keyOf(&p).compare(k) }

// missing returns the partitions that are in list but not in other.
func missing(list, other []groups.TopicPartitions) (moves []Move) {
	for _, x := range list {
		var has []int32
		if i, ok := slices.BinarySearchFunc(other, keyOf(&x), compareToKey); ok {
			has = other[i].Partitions
		}
		if slices.Equal(x.Partitions, has) {
			continue
		}
		for _, p := range x.Partitions {
			if _, ok := slices.BinarySearch(has, p); !ok {
				moves = append(moves, Move{TopicID: x.TopicID, Topic: x.Topic, Partition: p})
			}
		}
	}
	return moves
}

// join merges half-moves into complete moves, by pairing a member that loses a partition with a member that gains the
// same partition.
func join(halves []Move) (moves []Move) {
	first := 0 // index of the first move for the current partition
	for _, h := range halves {
		if len(moves) > 0 && comparePartitions(moves[first], h) != 0 {
			first = len(moves)
		}
		i := slices.IndexFunc(moves[first:], func(m Move) bool {
			return h.From != nil && m.From == nil || h.To != nil && m.To == nil
		})
		switch {
		case i < 0:
			moves = append(moves, h)
		case h.From != nil:
			moves[first+i].From = h.From
		default:
			moves[first+i].To = h.To
		}
	}
	return moves
}
