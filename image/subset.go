package image

import "github.com/kraftside/kraftside/internal/kafka"

// An ISR, an ELR or a last known ELR is nearly always an ordered selection of
// the partition's replicas. For up to four replicas there are 65 of them, so
// that one byte holds the list, its order included.
const (
	maxPackedReplicas = 4
	subsetCodes       = 65
)

type subset struct {
	len   int
	pos   [maxPackedReplicas]uint8
	needs uint8 // replicas: one more than the highest position
}

var (
	// subsets is the list of replica positions behind each code, shortest first.
	subsets = allSubsets()
	// subsetCode is the code of each subsetKey; subsetCodes for a list that is no selection.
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
	for _, q := range s.pos[:s.len] {
		if p == q {
			return true
		}
	}
	return false
}

// subsetKey is a list of positions, each plus one in three bits.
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

// validSubset reports whether a code is a selection from so many replicas.
func validSubset(code, replicas uint8) bool {
	return code < subsetCodes && subsets[code].needs <= replicas
}

// appendSubset adds the replicas that code selects to list.
func appendSubset(list, replicas []kafka.NodeID, code uint8) []kafka.NodeID {
	s := &subsets[code]
	for _, p := range s.pos[:s.len] {
		list = append(list, replicas[p])
	}
	return list
}
