package groups

// CommittedAt returns the time of a group's last offset commit for a partition, in Unix milliseconds, or 0 if there is
// none. It ignores offsets in open transactions.
func (s *Shard) CommittedAt(id, topic string, partition int32) int64 {
	return s.committedIn(id, topic, partition).commitTimestamp
}

// AdvancedAt is like CommittedAt, for the last commit that changed the offset. See CommittedOffset.UnchangedSince.
func (s *Shard) AdvancedAt(id, topic string, partition int32) int64 {
	return s.committedIn(id, topic, partition).since
}

// committedIn returns the zero value if the partition has no committed offset.
func (s *Shard) committedIn(id, topic string, partition int32) committed {
	if g := s.groups[id]; g != nil && g.offsets.of([]byte(topic)) != nil {
		if c, ok := g.offsets.of([]byte(topic)).get(partition); ok {
			return c
		}
	}
	return committed{}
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
