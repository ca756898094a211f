package assignor

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// noMember is the sentinel member index that marks a partition as unassigned.
const noMember = -1

// table is the assignors' representation of a group. The partitions of all topics are numbered consecutively, and owner
// maps each partition index to an index into members.
type table struct {
	topics  []topic // subscribed topics that exist, sorted by key
	members []member
	owner   []int32
	// sharers holds the members of each partition in a share group, where it replaces owner. In a streams group, it
	// holds the standby owners of each task.
	sharers [][]int32
	// racks holds the replica racks of each partition, or is nil if the assignment is not rack-aware.
	racks [][]string
	// same is true if Kafka considers the subscriptions homogeneous.
	same bool
	// byName is true if topics are keyed by name, as in classic groups, whose members do not know topic IDs.
	byName bool
	// keepsDeleted is true if members keep partitions of topics that are not in the table.
	keepsDeleted bool
	// movesState is true if a stateful task moves to another member.
	movesState bool
}

type topic struct {
	key
	hash       uint32 // Java hash code of the name
	first      int32  // index of the topic's first partition
	partitions int32
	stateful   bool // whether the subtopology has changelog topics
}

// key identifies a topic, by name in classic groups and by ID otherwise.
type key struct {
	id   kafka.TopicID
	name string
}

func keyOf(p *groups.TopicPartitions) key { return key{p.TopicID, p.Topic} }

func (k key) compare(other key) int {
	if c := bytes.Compare(k.id[:], other.id[:]); c != 0 {
		return c
	}
	return strings.Compare(k.name, other.name)
}

type member struct {
	*groups.Member
	had   []groups.TopicPartitions
	index int32 // index into Group.Members
	*subscription
}

// subscription is a set of subscribed topics, shared by adjacent members with the same subscription.
type subscription struct {
	names  []string // includes regex matches and topics that do not exist
	topics []int32  // sorted indexes into table.topics
}

// indexOf returns the index of a topic in t.topics, or -1 if it is not there.
func (t *table) indexOf(k key) int32 {
	i, ok := slices.BinarySearchFunc(t.topics, k, func(x topic, k key) int { return x.compare(k) })
	if !ok {
		return -1
	}
	return int32(i)
}

// has reports whether the subscription includes the topic.
func (s *subscription) has(topic int32) bool {
	_, ok := slices.BinarySearch(s.topics, topic)
	return ok
}

// row returns the part of t.owner that holds the owners of a topic's partitions.
func (t *table) row(topic int32) []int32 {
	x := &t.topics[topic]
	return t.owner[x.first : x.first+x.partitions]
}

// upTo returns the indexes 0 to n-1.
func upTo(n int) []int32 {
	out := make([]int32, n)
	for i := range out {
		out[i] = int32(i)
	}
	return out
}

// partitionsOf returns the indexes of a topic's partitions.
func (t *table) partitionsOf(topic int32) []int32 {
	out := make([]int32, t.topics[topic].partitions)
	for p := range out {
		out[p] = t.topics[topic].first + int32(p)
	}
	return out
}

// topicAt returns the index of the topic that contains the partition with the given index.
func (t *table) topicAt(index int32) int {
	i, ok := slices.BinarySearchFunc(t.topics, index, func(x topic, index int32) int {
		return cmp.Compare(x.first, index)
	})
	if !ok {
		i--
	}
	return i
}

// partition converts a partition index to the partition number within its topic.
func (t *table) partition(index int32) int32 { return index - t.topics[t.topicAt(index)].first }

// clear unassigns all partitions.
func (t *table) clear() {
	for i := range t.owner {
		t.owner[i] = noMember
	}
}

// ownerOf returns a partition's owner as a slice of zero or one members.
func (t *table) ownerOf(index int32) []int32 {
	if t.owner[index] == noMember {
		return nil
	}
	return t.owner[index : index+1]
}

func (t *table) sharersOf(index int32) []int32 { return t.sharers[index] }

// subscribers returns the subscribers of each topic, in member order.
func (t *table) subscribers() [][]int32 {
	out := make([][]int32, len(t.topics))
	for m := range t.members {
		for _, topic := range t.members[m].topics {
			out[topic] = append(out[topic], int32(m))
		}
	}
	return out
}
