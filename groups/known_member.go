package groups

import "github.com/kraftside/kraftside/groups/record"

// Nearly all records of a rebalance are of members that the shard has already. To decode their keys
// would make a string of each id, only to look it up. This file looks it up by its bytes.
//
// A record is either declined, and nothing has changed, or replayed as replayGroup does: TestKnownMemberIsAny.

// replayKnownMember applies a record 5, 7 or 8 of a member of a consumer group; false if it declines.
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

// knownMember finds what the key of such a record names. The member is nil for any other record.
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
