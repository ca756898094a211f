package groups

// CommittedAt returns the time of a group's last offset commit for a partition, in Unix milliseconds, or 0 if there is
// none. It ignores offsets in open transactions.
func (s *Shard) CommittedAt(id, topic string, partition int32) int64 {
	if g := s.groups[id]; g != nil && g.offsets.of([]byte(topic)) != nil {
		if c, ok := g.offsets.of([]byte(topic)).get(partition); ok {
			return c.commitTimestamp
		}
	}
	return 0
}

// LastCommit returns the time of a group's latest offset commit to any partition, in Unix milliseconds, or 0 if there
// is none. See CommittedAt.
func (s *Shard) LastCommit(id string) (at int64) {
	if g := s.groups[id]; g != nil {
		for _, t := range g.offsets {
			t.all(func(_ int32, c committed) { at = max(at, c.commitTimestamp) })
		}
	}
	return at
}
