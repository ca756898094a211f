package engine

import (
	"github.com/kraftside/kraftside/image"
	"iter"
	"slices"
)

// In yields the topic and the state of each partition that exists. The state is valid only until the next iteration.
func (all Partitions) In(topics *image.TopicsImage) iter.Seq2[string, *image.Partition] {
	return func(yield func(string, *image.Partition) bool) {
		var p image.Partition
		for name, numbers := range all {
			topic, exists := topics.ByName(name)
			for _, number := range numbers {
				if exists && topic.Partition(number, &p) && !yield(name, &p) {
					return
				}
			}
		}
	}
}

// Partitions maps topic names to partition numbers.
type Partitions map[string][]int32

func (p *Partitions) Add(topic string, numbers ...int32) {
	if len(numbers) == 0 {
		return
	}
	if *p == nil {
		*p = make(Partitions)
	}
	(*p)[topic] = append((*p)[topic], numbers...)
}

// Contains reports whether p, which must be sorted, has the given partition.
func (p Partitions) Contains(topic string, number int32) bool {
	_, found := slices.BinarySearch(p[topic], number)
	return found
}

// Sorted sorts and deduplicates each topic's partition numbers in place, and returns p.
func (p Partitions) Sorted() Partitions {
	for topic, numbers := range p {
		slices.Sort(numbers)
		p[topic] = slices.Compact(numbers)
	}
	return p
}

// Count returns the number of partitions.
func (all Partitions) Count() (n int) {
	for _, numbers := range all {
		n += len(numbers)
	}
	return n
}
