package api

import "slices"

// takeFindings takes the findings from an instance that has fresher metadata. It keeps the affected groups and the clock skews,
// which come from __consumer_offsets.
func (s *Status) takeFindings(fresher *Status) {
	isSkew := func(f Finding) bool { return f.Kind == "clockSkew" }
	own, taken := s.Findings, slices.DeleteFunc(slices.Clone(fresher.Findings), isSkew)
	addAffectedGroups(taken, own)
	for _, f := range own {
		if isSkew(f) {
			taken = append(taken, f)
		}
	}
	s.Findings = taken
}
