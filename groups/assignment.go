package groups

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/platform/sorting"
)

// packer copies integer slices into one backing array, so that an assignment is only two heap objects regardless of its
// number of topics.
type packer struct{ memory []int32 }

// packerFor returns a packer with enough capacity for lists.
func packerFor[T any](lists []T, size func(*T) int) packer {
	n := 0
	for i := range lists {
		n += size(&lists[i])
	}
	if n == 0 {
		return packer{}
	}
	return packer{make([]int32, 0, n)}
}

func (p *packer) copy(list []int32) []int32 {
	start := len(p.memory)
	p.memory = append(p.memory, list...)
	return p.memory[start:len(p.memory):len(p.memory)]
}

// fill returns a slice of n copies of v.
func (p *packer) fill(v int32, n int) []int32 {
	start := len(p.memory)
	p.memory = slices.Grow(p.memory, n)[:start+n]
	list := slices.Clip(p.memory[start:])
	for i := range list {
		list[i] = v
	}
	return list
}

// epochs returns a copy of list, which holds the assignment epochs of n partitions. If list does not have exactly n
// entries, every partition gets the member epoch instead, raised to at least 0 because a departed member's epoch is
// negative.
func (p *packer) epochs(list []int32, n int, memberEpoch int32) []int32 {
	if len(list) != n {
		return p.fill(max(memberEpoch, 0), n)
	}
	return p.copy(list)
}

// packPartitions returns a sorted copy of an assignment.
func packPartitions(in []record.TopicPartitions) []TopicPartitions {
	if len(in) == 0 {
		return nil
	}
	p := packerFor(in, func(t *record.TopicPartitions) int { return len(t.Partitions) })
	out := make([]TopicPartitions, len(in))
	for i := range in {
		out[i].TopicID, out[i].Partitions = in[i].TopicID, p.copy(in[i].Partitions)
	}
	return sortPartitions(out)
}

// overwritePartitions is like packPartitions, but reuses out, which must be unshared and have the same length as in.
func overwritePartitions(out []TopicPartitions, in []record.TopicPartitions) {
	for i := range in {
		out[i].TopicID, out[i].Partitions = in[i].TopicID, append(out[i].Partitions[:0], in[i].Partitions...)
	}
	sortPartitions(out)
}

// packOwned returns a sorted copy of an assignment with its epochs. It returns old if the assignment is unchanged,
// which is the common case: in a rebalance, most members only advance their epoch.
func packOwned(in []record.CurrentTopicPartitions, memberEpoch int32, old []TopicPartitions) []TopicPartitions {
	if len(in) == 0 {
		return nil
	}
	if isOwned(in, memberEpoch, old) {
		return old
	}
	p := packerFor(in, func(t *record.CurrentTopicPartitions) int { return 2 * len(t.Partitions) })
	out := make([]TopicPartitions, len(in))
	for i := range in {
		out[i].TopicID, out[i].Partitions = in[i].TopicID, p.copy(in[i].Partitions)
		out[i].Epochs = p.epochs(in[i].AssignmentEpochs, len(in[i].Partitions), memberEpoch)
	}
	return sortPartitions(out)
}

func isOwned(in []record.CurrentTopicPartitions, memberEpoch int32, old []TopicPartitions) bool {
	if len(in) != len(old) {
		return false
	}
	for i := range in {
		t, o := &in[i], &old[i]
		switch {
		case t.TopicID != o.TopicID || !slices.Equal(t.Partitions, o.Partitions):
			return false
		case len(t.AssignmentEpochs) == len(t.Partitions):
			if !slices.Equal(t.AssignmentEpochs, o.Epochs) {
				return false
			}
		case slices.ContainsFunc(o.Epochs, func(epoch int32) bool { return epoch != max(memberEpoch, 0) }):
			return false
		}
	}
	return true
}

// packByName returns a sorted copy of a classic member's assignment, which identifies topics by name.
func packByName(in []record.ProtocolTopicPartitions) []TopicPartitions {
	if len(in) == 0 {
		return nil
	}
	var p packer
	var out []TopicPartitions
	for i := range in {
		if len(in[i].Partitions) == 0 { // kafka-python lists every subscribed topic
			continue
		}
		if out == nil {
			out = make([]TopicPartitions, 0, len(in)-i)
		}
		out = append(out, TopicPartitions{Topic: in[i].Topic, Partitions: p.copy(in[i].Partitions)})
	}
	return sortPartitions(out)
}

// packShare returns a sorted copy of a share group's partition list.
func packShare(in []record.ShareTopicPartitions) []TopicPartitions {
	if len(in) == 0 {
		return nil
	}
	var p packer
	out := make([]TopicPartitions, len(in))
	for i := range in {
		out[i] = TopicPartitions{TopicID: in[i].TopicID, Topic: in[i].TopicName, Partitions: p.copy(in[i].Partitions)}
	}
	return sortPartitions(out)
}

// packTasks returns a sorted copy of a target task assignment.
func packTasks(in []record.TargetTaskIDs) []TaskIDs {
	if len(in) == 0 {
		return nil
	}
	var p packer
	out := make([]TaskIDs, len(in))
	for i := range in {
		out[i].Subtopology, out[i].Partitions = in[i].SubtopologyID, p.copy(in[i].Partitions)
	}
	return sortTasks(out)
}

// packCurrentTasks returns a sorted copy of a member's current tasks. Only active tasks have assignment epochs
// (StreamsGroupMember).
func packCurrentTasks(in []record.CurrentTaskIDs, active bool, memberEpoch int32) []TaskIDs {
	if len(in) == 0 {
		return nil
	}
	var p packer
	out := make([]TaskIDs, len(in))
	for i := range in {
		out[i].Subtopology, out[i].Partitions = in[i].SubtopologyID, p.copy(in[i].Partitions)
		if active {
			out[i].Epochs = p.epochs(in[i].AssignmentEpochs, len(in[i].Partitions), memberEpoch)
		}
	}
	return sortTasks(out)
}

func sortPartitions(list []TopicPartitions) []TopicPartitions {
	byTopic := func(a, b TopicPartitions) int {
		return cmp.Or(bytes.Compare(a.TopicID[:], b.TopicID[:]), strings.Compare(a.Topic, b.Topic))
	}
	if !slices.IsSortedFunc(list, byTopic) { // sorting allocates
		sorting.StableFunc(list, byTopic)
	}
	for i := range list {
		sortTogether(list[i].Partitions, list[i].Epochs)
	}
	return list
}

func sortTasks(list []TaskIDs) []TaskIDs {
	sorting.StableFunc(list, func(a, b TaskIDs) int { return strings.Compare(a.Subtopology, b.Subtopology) })
	for i := range list {
		sortTogether(list[i].Partitions, list[i].Epochs)
	}
	return list
}

// sortTogether sorts partitions and applies the same permutation to epochs, unless epochs is empty.
func sortTogether(partitions, epochs []int32) {
	switch {
	case slices.IsSorted(partitions):
	case len(epochs) == 0:
		slices.Sort(partitions)
	default:
		sort.Stable(byPartition{partitions, epochs})
	}
}

type byPartition struct{ partitions, epochs []int32 }

func (b byPartition) Len() int           { return len(b.partitions) }
func (b byPartition) Less(i, j int) bool { return b.partitions[i] < b.partitions[j] }
func (b byPartition) Swap(i, j int) {
	b.partitions[i], b.partitions[j] = b.partitions[j], b.partitions[i]
	b.epochs[i], b.epochs[j] = b.epochs[j], b.epochs[i]
}
