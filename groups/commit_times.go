package groups

// CommittedAt is when a group last committed an offset of a partition, in milliseconds since 1970;
// 0 if it has none. Offsets of open transactions do not count.
func (s *Shard) CommittedAt(id, topic string, partition int32) int64 {
	if g := s.groups[id]; g != nil && g.offsets[topic] != nil {
		if c, ok := g.offsets[topic].get(partition); ok {
			return c.commitTimestamp
		}
	}
	return 0
}

// LastCommit is the latest CommittedAt of all partitions.
func (s *Shard) LastCommit(id string) (at int64) {
	if g := s.groups[id]; g != nil {
		for _, t := range g.offsets {
			t.all(func(_ int32, c committed) { at = max(at, c.commitTimestamp) })
		}
	}
	return at
}
