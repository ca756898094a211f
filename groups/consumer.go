package groups

import "github.com/kraftside/kraftside/groups/record"

// This file replays consumer group records, types 3 to 8 and 16 (KIP-848). A nil value is a tombstone.

func (s *Shard) consumerMetadata(id string, v *record.ConsumerGroupMetadataValue) {
	switch g := s.modern(id, Consumer, v == nil); {
	case g == nil:
	case v == nil:
		s.groupTombstone(g)
	default:
		s.setHash(g, v.Epoch, v.MetadataHash, false)
	}
}

// consumerSubscription replays a ConsumerGroupPartitionMetadata record. Only Kafka 4.0 writes values for this record
// type; later versions write only tombstones.
func (s *Shard) consumerSubscription(id string, v *record.ConsumerGroupPartitionMetadataValue) {
	switch g := s.modern(id, Consumer, v == nil); {
	case g == nil:
	case v == nil:
		s.subscriptionTombstone(g)
	default:
		s.setSubscription(g, v.Topics)
	}
}

func (s *Shard) consumerMember(id, member string, v *record.ConsumerGroupMemberMetadataValue) {
	switch g := s.modern(id, Consumer, v == nil); {
	case g == nil:
	case v == nil:
		s.memberTombstone(g, member)
	default:
		s.retractLateCommit(g)
		s.setMember(g, s.edit(g, member), v)
	}
}

// setMember, setTarget and setCurrent apply a record to a member returned by edit.

func (s *Shard) setMember(g *group, n *Member, v *record.ConsumerGroupMemberMetadataValue) {
	n.rows |= rowMember
	n.InstanceID, n.RackID = orEmpty(v.InstanceID), orEmpty(v.RackID)
	n.ClientID, n.ClientHost = v.ClientID, v.ClientHost
	n.SubscribedTopics = s.names(v.SubscribedTopicNames)
	n.SubscribedRegex = orEmpty(v.SubscribedTopicRegex)
	n.Assignor = orEmpty(v.ServerAssignor)
	n.RebalanceTimeoutMs = v.RebalanceTimeoutMs
	n.ClassicProtocol, n.SessionTimeoutMs = false, 0
	if v.ClassicMemberMetadata != nil {
		n.ClassicProtocol, n.SessionTimeoutMs = true, v.ClassicMemberMetadata.SessionTimeoutMs
	}
	s.put()
	s.store(g, n)
}

func (s *Shard) consumerTargetMetadata(id string, v *record.ConsumerGroupTargetAssignmentMetadataValue) {
	switch g := s.modern(id, Consumer, v == nil); {
	case g == nil:
	case v == nil:
		s.targetMetadataTombstone(g)
	default:
		s.setTargetMetadata(g, v.AssignmentEpoch, v.AssignmentTimestamp)
	}
}

func (s *Shard) consumerTarget(id, member string, v *record.ConsumerGroupTargetAssignmentMemberValue) {
	switch g := s.modern(id, Consumer, v == nil); {
	case g == nil:
	case v == nil:
		s.targetTombstone(g, member)
	default:
		s.setTarget(g, s.edit(g, member), v.TopicPartitions)
	}
}

// setTarget sets the target assignment of a consumer or share group member.
func (s *Shard) setTarget(g *group, n *Member, partitions []record.TopicPartitions) {
	n.rows |= rowTarget
	if n == s.edited && len(partitions) == len(n.Target) {
		overwritePartitions(n.Target, partitions)
	} else {
		n.Target = packPartitions(partitions)
	}
	s.put()
	s.store(g, n)
}

func (s *Shard) consumerCurrent(id, member string, v *record.ConsumerGroupCurrentMemberAssignmentValue) {
	switch g := s.modern(id, Consumer, v == nil); {
	case g == nil:
	case v == nil:
		s.currentTombstone(g, member)
	default:
		s.setCurrent(g, s.edit(g, member), v)
	}
}

func (s *Shard) setCurrent(g *group, n *Member, v *record.ConsumerGroupCurrentMemberAssignmentValue) {
	n.rows |= rowCurrent
	n.Epoch, n.PreviousEpoch, n.State = v.MemberEpoch, v.PreviousMemberEpoch, memberState(v.State)
	n.Assigned = packOwned(v.AssignedPartitions, v.MemberEpoch, n.Assigned)
	n.PendingRevocation = packOwned(v.PartitionsPendingRevocation, v.MemberEpoch, n.PendingRevocation)
	s.put()
	s.reown(g, s.store(g, n), n)
}

// memberState converts the state code of a consumer or share group member. An unknown code comes from a later Kafka
// version (MemberState.fromValue).
func memberState(n int8) MemberState {
	switch n {
	case 0:
		return MemberStable
	case 1:
		return MemberUnrevokedPartitions
	case 2:
		return MemberUnreleasedPartitions
	}
	return MemberUnknown
}

func (s *Shard) consumerRegex(id, expression string, v *record.ConsumerGroupRegularExpressionValue) {
	g := s.modern(id, Consumer, v == nil)
	if g == nil {
		return
	}
	m := g.modern
	s.past.keepRegexes(m)
	old := m.regexes[expression]
	if v == nil {
		if old != nil {
			delete(m.regexes, expression)
			s.resubscribe(g, old.Topics, nil)
			s.dropRecord(s.cur.Key)
			s.changed(g)
		}
		return
	}
	n := &Regex{
		Expression: expression, Topics: s.names(v.Topics), Version: v.Version, Timestamp: v.Timestamp, Offset: s.cur.Offset,
	}
	if m.regexes == nil {
		m.regexes = make(map[string]*Regex)
	}
	m.regexes[expression] = n
	if old == nil {
		old = &Regex{}
	}
	s.resubscribe(g, old.Topics, n.Topics)
	s.put()
	s.changed(g)
}

// orEmpty dereferences a nullable string, treating null as empty.
func orEmpty(p *string) string {
	if p == nil {
		return ""
	}
	return *p
}
