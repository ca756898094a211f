package assignor

import (
	"cmp"
	"errors"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// errNoConvergence is returned for inputs on which Kafka's balancing loop would never terminate.
var errNoConvergence = errors.New("balancing does not converge")

// maxStickyRounds limits the iterations of the sticky assignor's balancing loops. It exceeds what any converging run
// needs.
const maxStickyRounds = 1000

// stickyHeterogeneous computes the sticky assignment for members with different subscriptions
// (GeneralAssignmentBuilder). It assigns each free partition to the least loaded subscriber, and then moves individual
// partitions for as long as that evens out the load. It keeps the moves only if they improve the balance score.
func (a *Assignor) stickyHeterogeneous() error {
	revokes := a.table.revokeRackMismatches()
	s := newStickyBalancer(&a.table)
	free := slices.DeleteFunc(s.order(), func(at int32) bool { return s.owner[at] != noMember })
	initial := len(free) == len(s.owner)
	s.fill(free)
	single := func(at int32) bool { return len(s.subscribers[s.topicOf[at]]) < 2 }
	before, score := slices.Clone(s.owner), s.score()
	if !revokes && !s.revokes() {
		if _, err := s.even(slices.DeleteFunc(free, single)); err != nil {
			return err
		}
	}
	moved, err := s.even(slices.DeleteFunc(s.order(), single))
	if moved && !initial && s.score() >= score {
		copy(s.owner, before)
	}
	return err
}

// stickyBalancer tracks the members' loads for stickyHeterogeneous.
type stickyBalancer struct {
	*table
	subscribers [][]int32 // subscribers of each topic, sorted by member ID
	topicOf     []int32   // topic index of each partition
	held        []int     // partition count of each member
	changes     int       // incremented whenever held changes
	found       []lightest
	movements
}

// lightest caches a topic's least loaded subscriber. It is valid while changes equals stickyBalancer.changes.
type lightest struct {
	member  int32
	changes int
}

func newStickyBalancer(t *table) *stickyBalancer {
	s := &stickyBalancer{table: t, subscribers: t.subscribers(), held: make([]int, len(t.members)), changes: 1,
		movements: newMovements()}
	s.found = make([]lightest, len(t.topics))
	for i := range t.topics {
		t.sortByID(s.subscribers[i])
		for range t.topics[i].partitions {
			s.topicOf = append(s.topicOf, int32(i))
		}
	}
	for _, m := range t.owner {
		if m != noMember {
			s.held[m]++
		}
	}
	return s
}

// order returns all partitions, starting with the topics that have the fewest subscribers.
func (s *stickyBalancer) order() []int32 {
	order := upTo(len(s.owner))
	sorting.StableFunc(order, func(x, y int32) int {
		return cmp.Compare(len(s.subscribers[s.topicOf[x]]), len(s.subscribers[s.topicOf[y]]))
	})
	return order
}

// fewest returns a topic's least loaded subscriber, breaking ties by member ID.
func (s *stickyBalancer) fewest(topic int32) int32 {
	f := &s.found[topic]
	if f.changes != s.changes {
		f.changes = s.changes
		f.member = s.lightest(s.subscribers[topic])
	}
	return f.member
}

// fill assigns free partitions to the least loaded subscribers, preferring those in a matching rack.
func (s *stickyBalancer) fill(free []int32) {
	if s.racks != nil {
		for _, at := range free {
			near := slices.DeleteFunc(slices.Clone(s.subscribers[s.topicOf[at]]), func(m int32) bool { return !s.rackMatches(m, at) })
			if len(near) > 0 {
				s.give(at, s.lightest(near))
			}
		}
	}
	for _, at := range free {
		if s.owner[at] == noMember {
			s.give(at, s.fewest(s.topicOf[at]))
		}
	}
}

func (s *stickyBalancer) lightest(members []int32) int32 {
	return slices.MinFunc(members, func(x, y int32) int { return cmp.Compare(s.held[x], s.held[y]) })
}

func (s *stickyBalancer) give(at, to int32) {
	if from := s.owner[at]; from != noMember {
		s.held[from]--
	}
	s.owner[at] = to
	s.held[to]++
	s.changes++
}

// revokes reports whether any member was previously assigned partitions of a topic that it has unsubscribed from but
// that other members still subscribe to.
func (s *stickyBalancer) revokes() bool {
	return slices.ContainsFunc(s.members, func(m member) bool {
		for i := range m.had {
			if topic := s.indexOf(keyOf(&m.had[i])); topic >= 0 && !m.has(topic) {
				return true
			}
		}
		return false
	})
}

// score returns the sum of the pairwise load differences between members that share a topic. 0 is perfectly balanced.
func (s *stickyBalancer) score() (score int) {
	var held []int
	for m, n := range s.held {
		if slices.ContainsFunc(s.members[m].topics, func(topic int32) bool { return len(s.subscribers[topic]) > 1 }) {
			held = append(held, n)
		}
	}
	slices.Sort(held)
	for i, n := range held {
		score += n * (2*i + 1 - len(held)) // n is added for each smaller load and subtracted for each larger one
	}
	return score
}

// even moves partitions until no owner has at least two more partitions than the topic's least loaded subscriber. It
// reports whether any partition moved.
func (s *stickyBalancer) even(partitions []int32) (moved bool, _ error) {
	for range maxStickyRounds {
		before := s.changes
		for _, at := range partitions {
			if to := s.fewest(s.topicOf[at]); s.held[s.owner[at]] > s.held[to]+1 {
				s.move(at, to)
			}
		}
		if s.changes == before {
			return moved, nil
		}
		moved = true
	}
	return moved, errNoConvergence
}

// move reassigns a partition to the target member. If another partition of the topic earlier moved in the opposite
// direction, that partition is moved back instead.
func (s *stickyBalancer) move(partition, target int32) {
	topic := s.topicOf[partition]
	partition = s.swap(partition, route{topic, s.owner[partition], target}, func(partition int32) uint32 {
		return 31*(31+uint32(partition-s.topics[topic].first)) + s.topics[topic].hash // TopicPartition.hashCode
	})
	s.record(partition, route{topic, s.owner[partition], target})
	s.give(partition, target)
}
