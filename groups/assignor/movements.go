package assignor

import "slices"

// movements tracks the partitions that have moved so far (Kafka's PartitionMovements). If a move would be the reverse
// of an earlier move within the same topic, the earlier partition is moved back instead.
type movements struct {
	of map[int32]route // by partition
	on map[route]*routePartitions
}

// route identifies a partition move within one topic, from the original owner to the latest owner.
type route struct{ topic, from, to int32 }

// routePartitions holds the partitions that moved along one route, in insertion order. The field named most is the peak
// size of Kafka's corresponding HashSet.
type routePartitions struct {
	partitions []int32
	most       int
}

func newMovements() movements {
	return movements{of: map[int32]route{}, on: map[route]*routePartitions{}}
}

// swap returns the partition to move along route r: either the given partition, or a partition that previously moved in
// the opposite direction. hash returns the Java hash code of a partition.
func (m *movements) swap(partition int32, r route, hash func(int32) uint32) int32 {
	if before, ok := m.of[partition]; ok {
		r.from = before.from
	}
	back := m.on[route{r.topic, r.to, r.from}]
	if back == nil {
		return partition
	}
	capacity := grownCapacity(back.most)
	return slices.MinFunc(back.partitions, func(x, y int32) int {
		return int(bucket(hash(x), capacity)) - int(bucket(hash(y), capacity))
	})
}

// record notes that a partition moved between the two members of route r. If the partition has moved before, the moves
// are combined into one route from its original owner.
func (m *movements) record(partition int32, r route) {
	if before, ok := m.of[partition]; ok {
		m.forget(partition, before)
		r.from = before.from
		if r.from == r.to {
			return
		}
	}
	m.of[partition] = r
	if m.on[r] == nil {
		m.on[r] = &routePartitions{}
	}
	on := m.on[r]
	on.partitions = append(on.partitions, partition)
	on.most = max(on.most, len(on.partitions))
}

func (m *movements) forget(partition int32, r route) {
	delete(m.of, partition)
	on := m.on[r]
	on.partitions = slices.DeleteFunc(on.partitions, func(x int32) bool { return x == partition })
	if len(on.partitions) == 0 {
		delete(m.on, r)
	}
}
