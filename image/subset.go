package image

import "slices"

import "github.com/kraftside/kraftside/kafka"

// These constants give the limits of the one-byte codes for ordered subsets of a partition's replicas. An ISR, ELR or
// last known ELR is almost always such a subset. Four replicas have 65 ordered subsets, so one byte represents both the
// members of the list and their order.
const (
	maxPackedReplicas = 4
	subsetCodes       = 65
)

type subset struct {
	len   int
	pos   [maxPackedReplicas]uint8
	needs uint8 // minimum replica count: the highest position plus one
}

var (
	// subsets maps each code to its list of replica positions. Shorter lists have lower codes.
	subsets = allSubsets()
	// subsetCode maps each subsetKey to its code, or to subsetCodes if the key is not a valid subset.
	subsetCode = indexSubsets()
)

func allSubsets() (all [subsetCodes]subset) {
	n := 1 // code 0 is the empty list
	for from := 0; from < n; from++ {
		s := all[from]
		for p := uint8(0); p < maxPackedReplicas && s.len < maxPackedReplicas; p++ {
			if s.has(p) {
				continue
			}
			longer := s
			longer.pos[longer.len] = p
			longer.len++
			longer.needs = max(s.needs, p+1)
			all[n] = longer
			n++
		}
	}
	return all
}

func (s *subset) has(p uint8) bool {
	return slices.Contains(s.pos[:s.len], p)
}

// subsetKey encodes a list of replica positions, using three bits per element to store the position plus one.
type subsetKey uint

func (k subsetKey) with(position uint) subsetKey { return k<<3 | subsetKey(position+1) }

func indexSubsets() (index [1 << (3 * maxPackedReplicas)]uint8) {
	for key := range index {
		index[key] = subsetCodes
	}
	for code, s := range subsets {
		var key subsetKey
		for _, p := range s.pos[:s.len] {
			key = key.with(uint(p))
		}
		index[key] = uint8(code)
	}
	return index
}

// validSubset reports whether code is a valid subset for the given replica count.
func validSubset(code, replicas uint8) bool {
	return code < subsetCodes && subsets[code].needs <= replicas
}

// appendSubset appends the replicas that code selects to list.
func appendSubset(list, replicas []kafka.NodeID, code uint8) []kafka.NodeID {
	s := &subsets[code]
	for _, p := range s.pos[:s.len] {
		list = append(list, replicas[p])
	}
	return list
}
