package diagnose

import "slices"

// partitions maps topic names to partition numbers.
type partitions map[string][]int32

func (p *partitions) add(topic string, numbers ...int32) {
	if len(numbers) == 0 {
		return
	}
	if *p == nil {
		*p = make(partitions)
	}
	(*p)[topic] = append((*p)[topic], numbers...)
}

// contains reports whether p, which must be sorted, has the given partition.
func (p partitions) contains(topic string, number int32) bool {
	_, found := slices.BinarySearch(p[topic], number)
	return found
}

// sorted sorts and deduplicates each topic's partition numbers in place, and returns p.
func (p partitions) sorted() partitions {
	for topic, numbers := range p {
		slices.Sort(numbers)
		p[topic] = slices.Compact(numbers)
	}
	return p
}
