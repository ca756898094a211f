package assignor

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// ties sorts entries into the iteration order of a Java HashMap, which is by bucket. Entries in the same bucket are in
// insertion order, which is not recorded anywhere. The met field is set when such a tie occurs, and the reversed field
// breaks ties in the opposite order.
type ties struct{ met, reversed bool }

// entry is an element of a simulated hash table.
type entry struct {
	bucket uint64
	index  int32 // identifies the element, and breaks ties within a bucket
}

func (t *ties) sort(entries []entry) {
	sorting.Func(entries, func(x, y entry) int {
		if c := cmp.Compare(x.bucket, y.bucket); c != 0 {
			return c
		}
		t.met = true
		if t.reversed {
			x, y = y, x
		}
		return cmp.Compare(x.index, y.index)
	})
}

// inSet returns list in the iteration order of a HashSet with the given capacity, assuming that the elements were
// inserted in list order.
func inSet(list []int32, capacity int, hash func(int32) uint32) []int32 {
	entries, out := make([]entry, len(list)), make([]int32, len(list))
	for i, x := range list {
		entries[i] = entry{bucket(hash(x), capacity), int32(i)}
	}
	new(ties).sort(entries)
	for i, e := range entries {
		out[i] = list[e.index]
	}
	return out
}

// bucket returns the bucket index of a hash in a HashMap with the given capacity.
func bucket(hash uint32, capacity int) uint64 {
	return uint64((hash ^ hash>>16) & uint32(capacity-1))
}

// grownCapacity returns the capacity of a default HashMap after n individual insertions.
func grownCapacity(n int) int {
	capacity := 16
	for n > capacity/4*3 {
		capacity *= 2
	}
	return capacity
}

// copiedCapacity returns the capacity of a HashSet constructed from a collection of n elements.
func copiedCapacity(n int) int {
	capacity := 16
	for capacity < int(float32(n)/0.75)+1 {
		capacity *= 2
	}
	return capacity
}

// reservedCapacity returns the capacity of a HashMap that Kafka's assignors presize for n entries.
func reservedCapacity(n int) int {
	capacity := 1
	for capacity < int(float32(n+1)/0.75+1) {
		capacity *= 2
	}
	return capacity
}

// computeIfAbsentCapacity returns the capacity of a HashMap that was created with initial capacity n and filled with
// computeIfAbsent, which resizes one entry later than put does.
func computeIfAbsentCapacity(n, entries int) int {
	capacity := 1
	for capacity < n {
		capacity *= 2
	}
	for entries-1 > capacity*3/4 {
		capacity *= 2
	}
	return capacity
}

// timelineBucket returns the bucket index of a hash in a TimelineHashMap with n entries. A map that used to be larger
// has the same order, except for entries that share a bucket.
func timelineBucket(hash uint32, n int) uint64 {
	bits := 1
	for float64(int(1)<<bits) < 0.75*float64(n) {
		bits++
	}
	return uint64(int64(int32(hash))*-7046029254386353131) >> (64 - bits)
}

// hashOfString implements Java's String.hashCode.
func hashOfString(s string) (h uint32) {
	for _, r := range s {
		if r >= 0x10000 { // a UTF-16 surrogate pair
			r -= 0x10000
			h = 31*h + 0xd800 + uint32(r>>10)
			r = 0xdc00 + r&0x3ff
		}
		h = 31*h + uint32(r)
	}
	return h
}

// hashOfID implements Kafka's Uuid.hashCode.
func hashOfID(id kafka.TopicID) uint32 {
	most, least := id.Halves()
	return uint32((most^least)>>32) ^ uint32(most^least)
}

// compareIDs implements Kafka's Uuid.compareTo, which compares the two halves as signed integers.
func compareIDs(a, b kafka.TopicID) int {
	most, least := a.Halves()
	otherMost, otherLeast := b.Halves()
	return cmp.Or(cmp.Compare(int64(most), int64(otherMost)), cmp.Compare(int64(least), int64(otherLeast)))
}
