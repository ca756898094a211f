package groups

import "github.com/kraftside/kraftside/kafka"

// OffsetsVersion returns a value that changes whenever a group's committed offsets do. Pending offsets do not affect it.
func (s *Shard) OffsetsVersion(id string) kafka.Offset {
	if g := s.groups[id]; g != nil && len(g.offsets) > 0 {
		return g.offsetsVersion
	}
	return kafka.UnknownOffset
}

// TakeChangedOffsets appends the IDs of the groups whose OffsetsVersion has changed since the previous call. The first call only starts
// to record those changes, and returns false. The caller must then keep calling it, or deleted groups would accumulate.
func (s *Shard) TakeChangedOffsets(ids []string) (_ []string, isComplete bool) {
	if s.changedOffsets == nil {
		s.changedOffsets = []*group{}
		return ids, false
	}
	for _, g := range s.changedOffsets {
		ids, g.hasChangedOffsets = append(ids, g.id), false
	}
	clear(s.changedOffsets)
	s.changedOffsets = s.changedOffsets[:0]
	return ids, true
}

func (s *Shard) setOffsetsVersion(g *group, version kafka.Offset) {
	g.offsetsVersion = version
	if s.changedOffsets != nil && !g.hasChangedOffsets {
		s.changedOffsets, g.hasChangedOffsets = append(s.changedOffsets, g), true
	}
}
