package groups

import "iter"

// TopicsInUse yields the topics that the shard's groups subscribe to or have committed offsets in. The order is
// unspecified, and a name may be repeated.
func (s *Shard) TopicsInUse() iter.Seq[string] {
	return func(yield func(string) bool) {
		for name := range s.topics {
			if !yield(name) {
				return
			}
		}
		for _, g := range s.groups {
			for _, t := range g.offsets {
				if !yield(t.name.Value()) {
					return
				}
			}
		}
	}
}
