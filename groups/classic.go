package groups

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
)

// classicGroup is the state of a classic group. Each GroupMetadata record (type 2) is a full snapshot that replaces the
// previous one.
type classicGroup struct {
	ClassicGroup
	generation int32
	members    []*Member
	polled     bool
}

// These are the classic group protocol types that consumers (including Kafka Streams) and Kafka Connect use. The member
// data of any other protocol type is opaque.
const (
	consumerProtocol = "consumer"
	connectProtocol  = "connect"
)

// classicGroup replays a GroupMetadata record. It unconditionally replaces or removes any group with that ID,
// regardless of the group's type.
func (s *Shard) classicGroup(id string, v *record.GroupMetadataValue) {
	g := s.groups[id]
	if v == nil {
		if g != nil && g.kind != noType {
			s.remove(g)
		}
		return
	}
	if g != nil && g.kind != noType && g.kind != Classic {
		s.remove(g)
	}
	g = s.slot(id)
	if g.kind == noType {
		s.create(g, Classic)
	}
	if len(v.Members) > 0 {
		s.retractLateCommit(g)
	}
	before := g.classic
	g.classic = s.packClassic(v)
	s.resubscribe(g, before.topics(s), g.classic.topics(s))
	s.countTakeovers(g, before)
	s.put()
	s.changed(g)
}

func (s *Shard) packClassic(v *record.GroupMetadataValue) *classicGroup {
	c := &classicGroup{
		ProtocolType:   v.ProtocolType,
		Protocol:       orEmpty(v.Protocol),
		Leader:         orEmpty(v.Leader),
		StateTimestamp: v.CurrentStateTimestamp,
		generation:     v.Generation,
		polled:         kafka.IsPolled(s.cur.Offset),
		members:        make([]*Member, len(v.Members)),
	}
	sent := packSent(v.Members)
	for i := range v.Members {
		c.members[i] = s.packClassicMember(c, &v.Members[i], &sent[i])
	}
	slices.SortStableFunc(c.members, func(a, b *Member) int { return strings.Compare(a.ID, b.ID) })
	return c
}

func (s *Shard) packClassicMember(c *classicGroup, in *record.MemberMetadata, sent *ClassicMember) *Member {
	m := &Member{
		ID: in.MemberID, InstanceID: orEmpty(in.GroupInstanceID), ClientID: in.ClientID, ClientHost: in.ClientHost,
		RebalanceTimeoutMs: in.RebalanceTimeout, SessionTimeoutMs: in.SessionTimeout,
		ClassicProtocol: true, Epoch: c.generation, PreviousEpoch: -1, Classic: sent, rows: rowMember,
	}
	if m.RebalanceTimeoutMs == -1 { // before version 1, there was only a session timeout
		m.RebalanceTimeoutMs = m.SessionTimeoutMs
	}
	switch c.ProtocolType {
	case consumerProtocol:
		s.parseConsumer(c, m, in)
	case connectProtocol:
		parseConnect(m, in)
	}
	return m
}

// packSent copies the members' raw subscriptions and assignments into a single allocation.
func packSent(in []record.MemberMetadata) []ClassicMember {
	size := 0
	for i := range in {
		size += len(in[i].Subscription) + len(in[i].Assignment)
	}
	room, out := make([]byte, 0, size), make([]ClassicMember, len(in))
	keep := func(b []byte) []byte {
		start := len(room)
		room = append(room, b...)
		return room[start:len(room):len(room)]
	}
	for i := range in {
		out[i] = ClassicMember{Subscription: keep(in[i].Subscription), Assignment: keep(in[i].Assignment)}
	}
	return out
}

// parseConsumer parses a member's consumer protocol data. As in Kafka, unparsable data is not an error, and a
// subscription only needs the fields of version 0 (ClassicGroup.computeSubscribedTopics).
func (s *Shard) parseConsumer(c *classicGroup, m *Member, in *record.MemberMetadata) {
	if parseSubscription(&s.subscription, in.Subscription) {
		m.SubscribedTopics = s.names(s.subscription.Topics)
		m.RackID = orEmpty(s.subscription.RackID)
		m.Classic.Owned = packByName(s.subscription.OwnedPartitions)
	}
	if _, err := s.assignment.Parse(in.Assignment); err == nil {
		m.Assigned = packByName(s.assignment.AssignedPartitions)
	}
	if c.Protocol == streamsAssignor {
		m.Classic.Streams = parseStreams(s.subscription.UserData, s.assignment.UserData)
	}
}

// parseSubscription decodes b into m, and reports whether it succeeded. If b lacks fields of the version that it
// declares, it is decoded as version 0. For example, kafka-go declares version 1 but sends version 0.
func parseSubscription(m *record.ConsumerProtocolSubscription, b []byte) bool {
	if _, err := m.Parse(b); err == nil {
		return true
	}
	r := wire.NewReader(b)
	r.Int16()
	m.Decode(&r, 0)
	return r.Err() == nil
}

// topics returns the union of the members' subscribed topics.
func (c *classicGroup) topics(s *Shard) []string {
	if c == nil {
		return nil
	}
	lists := make([][]string, len(c.members))
	for i, m := range c.members {
		lists[i] = m.SubscribedTopics
	}
	return s.names(lists...)
}

// IsClassicStreams reports whether g belongs to a Kafka Streams application that uses the classic protocol.
func (g *Group) IsClassicStreams() bool {
	return g != nil &&
		slices.ContainsFunc(g.Members, func(m *Member) bool { return m.Classic != nil && m.Classic.Streams != nil })
}

// WatchesRacks reports whether the leader of a classic group has client.rack set. Only such a leader rejoins when the
// replica racks of its topics change (ConsumerCoordinator.MetadataSnapshot).
func (g *Group) WatchesRacks() bool {
	if g == nil || g.Classic == nil {
		return false
	}
	// In a polled group, any member may be the leader.
	return slices.ContainsFunc(g.Members, func(m *Member) bool {
		return (m.ID == g.Classic.Leader || g.Polled) && m.RackID != ""
	})
}
