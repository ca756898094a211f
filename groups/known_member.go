package groups

import "github.com/kraftside/kraftside/groups/record"

// Almost all records in a rebalance are for members that the shard already has. Decoding their keys would allocate a
// string for each ID only to look it up, so this fast path looks up the ID's bytes directly.
//
// A record is either declined without side effects, or replayed exactly as replayGroup would. TestKnownMemberIsAny
// checks this.

// replayKnownMember is a fast path that applies a member metadata, target assignment or current assignment record (type
// 5, 7 or 8) to an existing consumer group member. It returns false if the record does not qualify.
func (s *Shard) replayKnownMember() bool {
	t, g, old := s.knownMember()
	if old == nil {
		return false
	}
	value, _, err := s.decoder.Value(t, s.cur.Value)
	if err != nil {
		return false
	}
	s.curType, s.out.Group = t, g.id
	switch n := s.editKnown(g.modern, old); v := value.(type) {
	case *record.ConsumerGroupMemberMetadataValue:
		s.setMember(g, n, v)
	case *record.ConsumerGroupTargetAssignmentMemberValue:
		s.setTarget(g, n, v.TopicPartitions)
	case *record.ConsumerGroupCurrentMemberAssignmentValue:
		s.setCurrent(g, n, v)
	}
	return true
}

// knownMember returns the record type, group and member that the current record's key identifies. The member is nil if
// the record does not qualify for the fast path in replayKnownMember.
func (s *Shard) knownMember() (record.Type, *group, *Member) {
	r, of := &s.reader, &typesOf[Consumer]
	r.Reset(s.cur.Key)
	t := record.Type(r.Int16())
	if s.cur.Value == nil || t != of.member && t != of.target && t != of.current {
		return t, nil, nil
	}
	g, id := s.groupOf(readClassicText(r)), readClassicText(r)
	if r.Len() > 0 || !r.OK() || g == nil || g.kind != Consumer {
		return t, nil, nil
	}
	return t, g, g.modern.members[string(id)]
}
