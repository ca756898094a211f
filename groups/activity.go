package groups

// Advance describes a commit that raised a partition's committed offset.
type Advance struct {
	Group, Topic string
	Partition    int32
	// Previous is when the replaced offset was first committed, and At is the time of the commit, in Unix milliseconds.
	Previous, At int64
	// Distance is the difference between the two offsets.
	Distance int64
}

// OnAdvance makes the shard call f whenever a commit takes effect that raises a partition's offset. f must not call the
// shard. nil ends the calls.
func (s *Shard) OnAdvance(f func(Advance)) { s.onAdvance = f }

// NumMembers returns the number of members of a group. It is cheaper than Freeze.
func (s *Shard) NumMembers(id string) (members int, exists bool) {
	switch g := s.groups[id]; {
	case g == nil || g.kind == noType:
		return 0, false
	case g.modern != nil:
		return g.modern.size, true
	case g.classic != nil:
		return len(g.classic.members), true
	}
	return 0, true
}
