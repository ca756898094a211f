package groups

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// This file holds the logic shared by consumer, share and streams groups (Kafka's ModernGroup and StreamsGroup). Each
// of them has a group epoch with a metadata hash, members, a target assignment with its own epoch, and a current
// assignment per member.

// recordTypes lists the record types that one group type uses.
type recordTypes struct {
	metadata, subscription, member, targetMetadata, target, current record.Type
}

var typesOf = [...]recordTypes{
	Consumer: {
		metadata:       record.TypeConsumerGroupMetadata,
		subscription:   record.TypeConsumerGroupPartitionMetadata,
		member:         record.TypeConsumerGroupMemberMetadata,
		targetMetadata: record.TypeConsumerGroupTargetAssignmentMetadata,
		target:         record.TypeConsumerGroupTargetAssignmentMember,
		current:        record.TypeConsumerGroupCurrentMemberAssignment,
	},
	Share: {
		metadata:       record.TypeShareGroupMetadata,
		subscription:   record.TypeShareGroupPartitionMetadata,
		member:         record.TypeShareGroupMemberMetadata,
		targetMetadata: record.TypeShareGroupTargetAssignmentMetadata,
		target:         record.TypeShareGroupTargetAssignmentMember,
		current:        record.TypeShareGroupCurrentMemberAssignment,
	},
	Streams: {
		metadata:       record.TypeStreamsGroupMetadata,
		subscription:   NoType,
		member:         record.TypeStreamsGroupMemberMetadata,
		targetMetadata: record.TypeStreamsGroupTargetAssignmentMetadata,
		target:         record.TypeStreamsGroupTargetAssignmentMember,
		current:        record.TypeStreamsGroupCurrentMemberAssignment,
	},
}

// memberRows is a bit set that indicates which record types exist for a member.
type memberRows uint8

const (
	rowMember  memberRows = 1 << iota // record types 5, 10, 19
	rowTarget                         // record types 7, 13, 21
	rowCurrent                        // record types 8, 14, 22, or their tombstones

	rowExists = rowMember | rowCurrent
)

// modernGroup is the state of a non-classic group.
type modernGroup struct {
	types  *recordTypes
	hash   *StoredHash // as stored; nil if there is no group epoch record
	target targetMetadata
	// members also includes entries that have only a target assignment, which do not count as existing members.
	members map[string]*Member
	size    int  // number of existing members
	exposed bool // a member may be referenced outside the shard
	// order holds the sorted member IDs as of the last call to list, or nil if there was none. added holds the IDs of
	// the members that have joined since.
	order, added []string
	targets      int // number of members with a target assignment

	subscription []SubscribedTopic // nil if there is no such record
	regexes      map[string]*Regex
	owned        ownership
	share        *ShareGroup
	streams      StreamsGroup
}

// targetMetadata holds the target assignment metadata record. seen is true once that record or its tombstone has been
// replayed.
type targetMetadata struct {
	seen      bool
	epoch     int32
	timestamp int64
}

func newModernGroup(kind Type) *modernGroup {
	return &modernGroup{
		types:   &typesOf[kind],
		members: make(map[string]*Member),
		streams: StreamsGroup{ValidatedTopologyEpoch: -1, StoredDescriptionEpoch: -1, FailedDescriptionEpoch: -1},
	}
}

// removedEpoch is the epoch of a member or target assignment whose record has been tombstoned
// (LEAVE_GROUP_MEMBER_EPOCH).
const removedEpoch = -1

func (s *Shard) groupEpoch(m *modernGroup) int32 {
	if m.hash == nil {
		return s.newGroupEpoch
	}
	return m.hash.Epoch
}

func (s *Shard) assignmentEpoch(m *modernGroup) int32 {
	if !m.target.seen {
		return s.newGroupEpoch
	}
	return m.target.epoch
}

// modern returns the group that a record for the given group type applies to, creating the group if necessary. It
// returns nil if the record has no effect (GroupMetadataManager.getOrMaybeCreatePersistedConsumerGroup and its
// equivalents).
func (s *Shard) modern(id string, kind Type, tombstone bool) *group {
	g := s.groups[id]
	switch {
	case g == nil || g.kind == noType:
		if tombstone {
			return nil
		}
		g = s.slot(id)
		s.create(g, kind)
	case g.kind == kind:
	case g.simple() && kind != Share:
		// A simple group exists only to hold offsets, and has no record of its own.
		s.remove(g)
		g = s.slot(id)
		s.create(g, kind)
	default:
		return s.conflict(g, kind, tombstone)
	}
	return g
}

// conflict records an anomaly for a record whose group type differs from the existing group's type. For a value, it
// replaces g with a new group of the record's type and returns that group. For a tombstone, it returns nil.
func (s *Shard) conflict(g *group, kind Type, tombstone bool) *group {
	id, reason := g.id, "the group is a "+g.kind.String()+" group"
	if !tombstone { // a tombstone refers to an earlier group, not to this one
		s.remove(g)
		g = s.slot(id)
		s.create(g, kind)
	}
	s.anomaly(TypeConflict, id, reason)
	if tombstone {
		return nil
	}
	return g
}

// setHash applies a group epoch record, which holds the epoch and the metadata hash. The none argument is true if the
// record has no hash.
func (s *Shard) setHash(g *group, epoch int32, hash int64, none bool) {
	none = none || kafka.IsPolled(s.cur.Offset)
	g.modern.hash = &StoredHash{
		Value: hash, None: none, Epoch: epoch, Offset: s.cur.Offset, Timestamp: s.cur.Timestamp,
	}
	s.put()
	s.changed(g)
}

// groupTombstone applies a group tombstone, which removes the group.
func (s *Shard) groupTombstone(g *group) {
	m := g.modern
	// The coordinator removes members and target assignments first, and refuses to load a log that does not.
	if epoch := s.assignmentEpoch(m); m.size > 0 || epoch != removedEpoch || m.targets > 0 && g.kind != Streams {
		s.anomaly(GroupNotEmpty, g.id, leftoverReason(m, epoch))
	}
	s.remove(g)
}

// setTargetMetadata applies a target assignment metadata record.
func (s *Shard) setTargetMetadata(g *group, epoch int32, timestamp int64) {
	g.modern.target = targetMetadata{seen: true, epoch: epoch, timestamp: timestamp}
	s.put()
	s.changed(g)
}

func (s *Shard) targetMetadataTombstone(g *group) {
	if g.modern.targets > 0 {
		s.anomaly(TargetNotEmpty, g.id, leftoverReason(g.modern, s.assignmentEpoch(g.modern)))
	}
	s.setTargetMetadata(g, removedEpoch, 0)
}

// edit returns a writable member with the given ID, creating one if necessary. The caller must pass the member to
// Shard.store after modifying it.
func (s *Shard) edit(g *group, id string) *Member {
	m := g.modern
	if old := m.members[id]; old != nil {
		return s.editKnown(m, old)
	}
	n := &Member{ID: id, PreviousEpoch: -1, RebalanceTimeoutMs: -1}
	if m.types == &typesOf[Streams] {
		n.Streams = &StreamsMember{}
	}
	return n
}

// editKnown returns a writable version of the existing member old. If the group's members have been returned to
// callers, a caller may still hold old, so editKnown returns a copy. Otherwise, as during a restore or a replay of
// historical records, the member is edited in place. See TestUnseenIsSeen.
func (s *Shard) editKnown(m *modernGroup, old *Member) *Member {
	if m.exposed {
		return new(*old)
	}
	s.edited, s.unedited = old, *old
	return old
}

// store replaces the member that has n's ID and returns the previous version. A member with no records is removed.
//
// It updates the counts and indexes incrementally from the difference between the two versions. A group can have
// thousands of members and a rebalance writes several records for each, so recomputing them would be too slow.
func (s *Shard) store(g *group, n *Member) (old *Member) {
	m, old := g.modern, &s.unedited
	if n != s.edited {
		old = m.members[n.ID]
		s.past.keepMember(m, n.ID, old)
		m.members[n.ID] = n
	}
	if old == nil {
		old = &noMember
	}
	sizeDelta := count(n.rows&rowExists) - count(old.rows&rowExists)
	m.size += sizeDelta
	if sizeDelta > 0 {
		m.noteAdded(n.ID)
	}
	m.targets += count(n.rows&rowTarget) - count(old.rows&rowTarget)
	if g.kind != Streams { // a streams group's subscription comes from its topology
		s.resubscribe(g, old.SubscribedTopics, n.SubscribedTopics)
	}
	if n.rows == 0 {
		delete(m.members, n.ID)
	}
	s.changed(g)
	return old
}

// noMember is the placeholder for a member that has no records.
var noMember Member

func count(rows memberRows) int {
	if rows == 0 {
		return 0
	}
	return 1
}

// memberTombstone removes a member and any state that remains for it.
func (s *Shard) memberTombstone(g *group, id string) {
	m := g.modern
	old := m.members[id]
	// As in Kafka, the tombstone of an unknown member has no effect.
	if old == nil || old.rows&rowExists == 0 {
		return
	}
	switch {
	case old.Epoch != removedEpoch:
		s.anomaly(MemberNotReleased, g.id, epochReason(old))
	case old.rows&rowTarget != 0:
		s.anomaly(MemberNotReleased, g.id, targetReason(old))
	}
	s.dropMember(g, old)
	s.disown(m, old)
	s.store(g, &Member{ID: id})
}

// currentTombstone clears a member's current assignment but keeps the member.
func (s *Shard) currentTombstone(g *group, id string) {
	m := g.modern
	old := m.members[id]
	// Rows are restored in any order, so the member's own row may come later.
	if (old == nil || old.rows&rowExists == 0) && !s.restoring {
		return
	}
	if old != nil {
		s.disown(m, old)
	}
	n := s.edit(g, id)
	n.rows |= rowCurrent
	n.Epoch, n.PreviousEpoch, n.State = removedEpoch, removedEpoch, MemberStable
	n.Assigned, n.PendingRevocation = nil, nil
	n.setStreams(func(t *StreamsMember) { t.Assigned, t.PendingRevocation = Tasks{}, Tasks{} })
	s.put()
	s.store(g, n)
}

// targetTombstone clears a member's target assignment.
func (s *Shard) targetTombstone(g *group, id string) {
	old := g.modern.members[id]
	if old == nil || old.rows&rowTarget == 0 {
		return
	}
	n := s.edit(g, id)
	n.rows &^= rowTarget
	n.Target = nil
	n.setStreams(func(t *StreamsMember) { t.Target = Tasks{} })
	s.dropRecord(s.cur.Key)
	s.store(g, n)
}

// setSubscription sets the subscribed topic metadata that a Kafka 4.0 coordinator uses to detect topic changes.
func (s *Shard) setSubscription(g *group, topics []record.TopicMetadata) {
	list := make([]SubscribedTopic, len(topics))
	for i := range topics {
		t := &topics[i]
		list[i] = SubscribedTopic{Name: t.TopicName, TopicID: t.TopicID, Partitions: t.NumPartitions, RacksDigest: racksDigest(t)}
	}
	sorting.Func(list, func(a, b SubscribedTopic) int { return strings.Compare(a.Name, b.Name) })
	g.modern.subscription = list
	s.put()
	s.changed(g)
}

// racksDigest returns SubscribedTopic.RacksDigest. Kafka writes partitions and racks in hash table order, so the digest
// is a sum.
func racksDigest(t *record.TopicMetadata) (sum uint64) {
	for _, p := range t.PartitionMetadata {
		for _, rack := range p.Racks {
			digest := sha256.Sum256(fmt.Appendf(nil, "%d %s", p.Partition, rack))
			sum += binary.BigEndian.Uint64(digest[:])
		}
	}
	return sum
}

func (s *Shard) subscriptionTombstone(g *group) {
	if g.modern.subscription == nil {
		return
	}
	g.modern.subscription = nil
	s.dropRecord(s.cur.Key)
	s.changed(g)
}

// dropMember emits deletions for the storage rows of a member.
func (s *Shard) dropMember(g *group, m *Member) {
	t := g.modern.types
	for _, row := range [...]struct {
		bit memberRows
		of  record.Type
	}{{rowCurrent, t.current}, {rowTarget, t.target}, {rowMember, t.member}} {
		if m.rows&row.bit != 0 {
			s.dropRecord(s.key(row.of, g.id, m.ID))
		}
	}
}

// dropModern emits deletions for the storage rows that hold a non-classic group's records.
func (s *Shard) dropModern(g *group) {
	m := g.modern
	// Sort so that the effects are deterministic and independent of map order.
	for _, id := range slices.Sorted(maps.Keys(m.members)) {
		s.dropMember(g, m.members[id])
	}
	for _, expression := range slices.Sorted(maps.Keys(m.regexes)) {
		s.dropRecord(s.key(record.TypeConsumerGroupRegularExpression, g.id, expression))
	}
	for _, row := range [...]struct {
		present bool
		of      record.Type
	}{
		{m.share != nil, record.TypeShareGroupStatePartitionMetadata},
		{m.streams.Topology != nil, record.TypeStreamsGroupTopology},
		{m.target.seen, m.types.targetMetadata},
		{m.subscription != nil, m.types.subscription},
		{m.hash != nil, m.types.metadata},
	} {
		if row.present {
			s.dropRecord(s.key(row.of, g.id))
		}
	}
}
