package logdigest

// surgeFactor is how many times its usual rate a template must reach to have surged.
const surgeFactor = 5

// surge notices when a frequent template becomes far more frequent, which leaves no pause for Bursts to keep.
type surge struct {
	// minute counts the current minute, and usual the earlier minutes outside a surge.
	minute, usual Burst
	// latest is empty unless the last complete minute belongs to a surge.
	latest Burst
}

func (s *surge) add(at int64) {
	if s.minute.Count > 0 && at/minute > s.minute.First/minute {
		if s.isHigh() {
			s.latest.Merge(s.minute)
		} else {
			s.usual.Merge(s.latest)
			s.usual.Merge(s.minute)
			s.latest = Burst{}
		}
		s.minute = Burst{}
	}
	s.minute.Merge(Once(at))
}

// isHigh reports whether the current minute has far more occurrences than usual.
func (s *surge) isHigh() bool {
	const leastPerMinute, learning = 60, 3 * minute
	learned := s.usual.Last - s.usual.First
	return learned >= learning && s.minute.Count >= max(leastPerMinute, surgeFactor*s.usual.Count*minute/learned)
}

// current returns the occurrences of the latest surge, which are none if the rate is usual.
func (s *surge) current() Burst {
	all := s.latest
	if all.Count > 0 || s.isHigh() {
		all.Merge(s.minute)
	}
	return all
}
