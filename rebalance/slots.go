package rebalance

import (
	"bytes"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// slot identifies one partition or task.
type slot struct {
	id        kafka.TopicID
	topic     string
	partition int32
}

func slots(list []groups.TopicPartitions) func(yield func(slot) bool) {
	return func(yield func(slot) bool) {
		for i := range list {
			for _, p := range list[i].Partitions {
				if !yield(slot{list[i].TopicID, list[i].Topic, p}) {
					return
				}
			}
		}
	}
}

func appendSlot(list []groups.TopicPartitions, s slot) []groups.TopicPartitions {
	if n := len(list); n > 0 && list[n-1].TopicID == s.id && list[n-1].Topic == s.topic {
		list[n-1].Partitions = append(list[n-1].Partitions, s.partition)
		return list
	}
	return append(list, groups.TopicPartitions{TopicID: s.id, Topic: s.topic, Partitions: []int32{s.partition}})
}

func sameSlots(a, b groups.TopicPartitions) bool {
	return a.TopicID == b.TopicID && a.Topic == b.Topic && slices.Equal(a.Partitions, b.Partitions)
}

// topicKey identifies a topic by its ID or name, a subtopology, or a connector.
type topicKey struct {
	id   kafka.TopicID
	name string
}

func keyOf(t *groups.TopicPartitions) topicKey { return topicKey{t.TopicID, t.Topic} }

func byTopic(t groups.TopicPartitions, key topicKey) int {
	if t.TopicID != key.id {
		return bytes.Compare(t.TopicID[:], key.id[:])
	}
	return strings.Compare(t.Topic, key.name)
}

// union merges partition lists into a new list with one entry per topic, in order of first appearance.
func union(lists ...[]groups.TopicPartitions) (all []groups.TopicPartitions) {
	index := make(map[topicKey]int)
	for _, list := range lists {
		for _, t := range list {
			if i, found := index[keyOf(&t)]; found {
				all[i].Partitions = append(all[i].Partitions, t.Partitions...)
				continue
			}
			t.Partitions = slices.Clone(t.Partitions)
			index[keyOf(&t)], all = len(all), append(all, t)
		}
	}
	for i := range all {
		slices.Sort(all[i].Partitions)
	}
	return all
}

// slotSet is a set of partitions or tasks, sorted by topic and with one entry per topic. A member's assignment already
// has this form, so it can be searched without building a map. TestSlotSetMatchesMap compares the two.
type slotSet []groups.TopicPartitions

// setOf returns the set of the partitions in the given lists. The set may share memory with the lists.
func setOf(lists ...[]groups.TopicPartitions) slotSet {
	if len(lists) == 1 && isSet(lists[0]) {
		return lists[0]
	}
	set := union(lists...)
	sorting.Func(set, func(a, b groups.TopicPartitions) int { return byTopic(a, keyOf(&b)) })
	return set
}

func isSet(list []groups.TopicPartitions) bool {
	for i := 1; i < len(list); i++ {
		if byTopic(list[i-1], keyOf(&list[i])) >= 0 {
			return false
		}
	}
	return true
}

// setOfEach returns the set of the partitions that list returns for the members.
func setOfEach[M any](members []M, list func(M) []groups.TopicPartitions) slotSet {
	lists := make([][]groups.TopicPartitions, len(members))
	for i, m := range members {
		lists[i] = list(m)
	}
	return setOf(lists...)
}

// partitions returns the set's partitions of one topic, sorted.
func (set slotSet) partitions(topic topicKey) []int32 {
	if i, found := slices.BinarySearchFunc(set, topic, byTopic); found {
		return set[i].Partitions
	}
	return nil
}

func (set slotSet) has(s slot) bool {
	return inSorted(set.partitions(topicKey{s.id, s.topic}), s.partition)
}

func inSorted(partitions []int32, p int32) bool {
	_, found := slices.BinarySearch(partitions, p)
	return found
}

// hasAny reports whether any partition in list is in the set.
func (set slotSet) hasAny(list []groups.TopicPartitions) bool {
	for i := range list {
		few, many := list[i].Partitions, set.partitions(keyOf(&list[i]))
		if len(few) > len(many) {
			few, many = many, few
		}
		if slices.ContainsFunc(few, func(p int32) bool { return inSorted(many, p) }) {
			return true
		}
	}
	return false
}

// within returns the partitions in list that are in the set.
func within(list []groups.TopicPartitions, set slotSet) []groups.TopicPartitions {
	return filter(list, set, true)
}

// outside returns the partitions in list that are not in the set.
func outside(list []groups.TopicPartitions, set slotSet) []groups.TopicPartitions {
	return filter(list, set, false)
}

func filter(list []groups.TopicPartitions, set slotSet, inSet bool) (out []groups.TopicPartitions) {
	for i := range list {
		t := &list[i]
		if wanted := filterSorted(t.Partitions, set.partitions(keyOf(t)), inSet); len(wanted) > 0 {
			out = append(out, groups.TopicPartitions{TopicID: t.TopicID, Topic: t.Topic, Partitions: wanted})
		}
	}
	return out
}

// filterSorted returns the partitions that are in set if inSet is true, and the others if it is false. Both lists are
// sorted. It skips ahead in both, because one is often a member's few partitions and the other the whole group's.
func filterSorted(partitions, set []int32, inSet bool) (wanted []int32) {
	if len(set) == 0 && !inSet {
		return partitions
	}
	for len(partitions) > 0 {
		next, found := slices.BinarySearch(set, partitions[0])
		run := len(partitions) // how many leading partitions share the result
		if set = set[next:]; found {
			run = 1
		} else if len(set) > 0 {
			run, _ = slices.BinarySearch(partitions, set[0])
		}
		if found == inSet {
			wanted = append(wanted, partitions[:run]...)
		}
		partitions = partitions[run:]
	}
	return wanted
}
