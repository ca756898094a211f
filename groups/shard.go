package groups

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
)

// noProducer is the producer ID of a non-transactional record.
const noProducer = -1

// Options holds the inputs, other than the records, that a shard's state depends on.
type Options struct {
	// NewGroupEpoch is the group epoch and assignment epoch of a consumer, share or streams group until a record sets
	// them. It is 0 for coordinators up to Kafka 4.2, and 1 since Kafka 4.3.
	NewGroupEpoch int32
}

// Record is a record of __consumer_offsets.
type Record struct {
	Offset     kafka.Offset
	Timestamp  int64 // Unix milliseconds
	ProducerID int64 // -1 if the record is not part of a transaction
	Key        []byte
	Value      []byte // nil for a tombstone; an empty value is not a tombstone
	// PolledFrom is set for a record that describes a change between two polls. It is the start of the earlier poll, in
	// Unix milliseconds, and Timestamp is the end of the later one. It is 0 for the first poll and for a log record.
	PolledFrom int64
}

// Shard is the state of one partition of __consumer_offsets.
type Shard struct {
	partition      int32
	newGroupEpoch  int32
	initialDelay   int64 // see SetInitialRebalanceDelay
	groups         map[string]*group
	topics         map[string]*topicGroups
	transactions   map[int64]transaction
	anomalies      Anomalies
	offsetEvents   map[string][]OffsetEvent // by group ID, oldest first
	frozenEvents   map[string][]OffsetEvent // cached result of FreezeOffsetEvents, or nil
	onAdvance      func(Advance)            // may be nil
	changedOffsets []*group                 // see TakeChangedOffsets; nil before its first call
	// skipped holds the value version of each rowUnreadable, by group ID and record key.
	skipped  map[string]map[string]int16
	readable []Record // see ReplaySkipped

	// The remaining fields are scratch state for the current call.
	cur       Record
	curType   record.Type
	out       Outcome
	keys      []byte // backing storage for the keys and values of effects
	restoring bool
	// skipsAgain is set if the record is an unreadable commit that replaces another one.
	skipsAgain bool
	edited     *Member // member being edited in place; unedited is its previous value
	unedited   Member

	decoder      record.Decoder
	reader       wire.Reader
	offsetValue  record.OffsetCommitValue
	lastGroup    *group        // cached group of the last offset or member record
	lastOffsets  *topicOffsets // cached topic within lastGroup
	subscription record.ConsumerProtocolSubscription
	assignment   record.ConsumerProtocolAssignment
	lastTopics   []string // last result of names
	lastListed   []string // input that produced lastTopics
	ending       []pendingKey
	spare        []transaction // empty maps for reuse
	past         past
}

// NewShard returns an empty shard for a __consumer_offsets partition.
func NewShard(partition int32, o Options) *Shard {
	return &Shard{
		partition:     partition,
		newGroupEpoch: o.NewGroupEpoch,
		initialDelay:  defaultInitialDelay,
		groups:        make(map[string]*group),
		topics:        make(map[string]*topicGroups),
		transactions:  make(map[int64]transaction),
		offsetEvents:  make(map[string][]OffsetEvent),
		skipped:       make(map[string]map[string]int16),
	}
}

// Partition returns the shard's partition number.
func (s *Shard) Partition() int32 { return s.partition }

// SetNewGroupEpoch changes Options.NewGroupEpoch, including for existing groups. It returns the number of groups whose
// epochs changed.
func (s *Shard) SetNewGroupEpoch(epoch int32) (changed int) {
	if epoch == s.newGroupEpoch {
		return 0
	}
	s.newGroupEpoch = epoch
	for _, g := range s.groups {
		// NewGroupEpoch applies only to groups that lack an epoch record.
		if g.modern != nil && (g.modern.hash == nil || !g.modern.target.seen) {
			g.view = nil
			changed++
		}
	}
	return changed
}

// Replay applies a record. It never fails; see AnomalyKind. It does not retain r.Key or r.Value.
func (s *Shard) Replay(r *Record) Outcome {
	s.begin(r)
	if isOffsetKey(r.Key) {
		s.replayOffset()
	} else if !s.replayKnownMember() {
		s.replayGroup()
	}
	if s.out.Anomaly != nil || len(s.skipped) > 0 {
		s.trackUnreadable()
	}
	return s.out
}

func (s *Shard) begin(r *Record) {
	s.cur = *r
	s.curType, s.skipsAgain = NoType, false
	s.out.reset()
	s.keys = s.keys[:0]
}

// replayGroup applies any record other than an offset commit.
func (s *Shard) replayGroup() {
	key, err := s.decoder.Key(s.cur.Key)
	// Set the type before checking err, so that an anomaly can include it.
	if len(s.cur.Key) >= 2 {
		s.curType = record.Type(int16(s.cur.Key[0])<<8 | int16(s.cur.Key[1]))
	}
	if err != nil {
		group := ""
		if s.curType.IsNewer() && s.cur.Value != nil {
			group = string(record.GroupOfKey(s.cur.Key))
		}
		s.undecodable(UndecodableKey, group, err)
		return
	}
	var value record.Value
	if s.cur.Value != nil {
		if value, _, err = s.decoder.Value(key.Type(), s.cur.Value); err != nil {
			s.out.Group = key.Owner()
			if record.IsEarlyAccess(key.Type(), s.cur.Value) {
				s.anomaly(UnknownVersion, key.Owner(), earlyAccessReason)
			} else {
				s.undecodableValue(key.Owner(), err)
			}
			return
		}
	}
	s.apply(key, value)
}

// apply dispatches a group record by type. A nil value is a tombstone, which the type assertions turn into a nil
// pointer for the handlers to check.
func (s *Shard) apply(key record.Key, value record.Value) {
	s.out.Group = key.Owner()
	switch k := key.(type) {
	case *record.GroupMetadataKey:
		v, _ := value.(*record.GroupMetadataValue)
		s.classicGroup(k.Group, v)

	case *record.ConsumerGroupMetadataKey:
		v, _ := value.(*record.ConsumerGroupMetadataValue)
		s.consumerMetadata(k.GroupID, v)
	case *record.ConsumerGroupPartitionMetadataKey:
		v, _ := value.(*record.ConsumerGroupPartitionMetadataValue)
		s.consumerSubscription(k.GroupID, v)
	case *record.ConsumerGroupMemberMetadataKey:
		v, _ := value.(*record.ConsumerGroupMemberMetadataValue)
		s.consumerMember(k.GroupID, k.MemberID, v)
	case *record.ConsumerGroupTargetAssignmentMetadataKey:
		v, _ := value.(*record.ConsumerGroupTargetAssignmentMetadataValue)
		s.consumerTargetMetadata(k.GroupID, v)
	case *record.ConsumerGroupTargetAssignmentMemberKey:
		v, _ := value.(*record.ConsumerGroupTargetAssignmentMemberValue)
		s.consumerTarget(k.GroupID, k.MemberID, v)
	case *record.ConsumerGroupCurrentMemberAssignmentKey:
		v, _ := value.(*record.ConsumerGroupCurrentMemberAssignmentValue)
		s.consumerCurrent(k.GroupID, k.MemberID, v)
	case *record.ConsumerGroupRegularExpressionKey:
		v, _ := value.(*record.ConsumerGroupRegularExpressionValue)
		s.consumerRegex(k.GroupID, k.RegularExpression, v)

	case *record.ShareGroupMetadataKey:
		v, _ := value.(*record.ShareGroupMetadataValue)
		s.shareMetadata(k.GroupID, v)
	case *record.ShareGroupPartitionMetadataKey:
		v, _ := value.(*record.ShareGroupPartitionMetadataValue)
		s.shareSubscription(k.GroupID, v)
	case *record.ShareGroupMemberMetadataKey:
		v, _ := value.(*record.ShareGroupMemberMetadataValue)
		s.shareMember(k.GroupID, k.MemberID, v)
	case *record.ShareGroupTargetAssignmentMetadataKey:
		v, _ := value.(*record.ShareGroupTargetAssignmentMetadataValue)
		s.shareTargetMetadata(k.GroupID, v)
	case *record.ShareGroupTargetAssignmentMemberKey:
		v, _ := value.(*record.ShareGroupTargetAssignmentMemberValue)
		s.shareTarget(k.GroupID, k.MemberID, v)
	case *record.ShareGroupCurrentMemberAssignmentKey:
		v, _ := value.(*record.ShareGroupCurrentMemberAssignmentValue)
		s.shareCurrent(k.GroupID, k.MemberID, v)
	case *record.ShareGroupStatePartitionMetadataKey:
		v, _ := value.(*record.ShareGroupStatePartitionMetadataValue)
		s.shareState(k.GroupID, v)

	case *record.StreamsGroupMetadataKey:
		v, _ := value.(*record.StreamsGroupMetadataValue)
		s.streamsMetadata(k.GroupID, v)
	case *record.StreamsGroupMemberMetadataKey:
		v, _ := value.(*record.StreamsGroupMemberMetadataValue)
		s.streamsMember(k.GroupID, k.MemberID, v)
	case *record.StreamsGroupTargetAssignmentMetadataKey:
		v, _ := value.(*record.StreamsGroupTargetAssignmentMetadataValue)
		s.streamsTargetMetadata(k.GroupID, v)
	case *record.StreamsGroupTargetAssignmentMemberKey:
		v, _ := value.(*record.StreamsGroupTargetAssignmentMemberValue)
		s.streamsTarget(k.GroupID, k.MemberID, v)
	case *record.StreamsGroupCurrentMemberAssignmentKey:
		v, _ := value.(*record.StreamsGroupCurrentMemberAssignmentValue)
		s.streamsCurrent(k.GroupID, k.MemberID, v)
	case *record.StreamsGroupTopologyKey:
		v, _ := value.(*record.StreamsGroupTopologyValue)
		s.streamsTopology(k.GroupID, v)
	}
}

// GroupIDs returns the sorted IDs of all existing groups.
func (s *Shard) GroupIDs() []string {
	ids := make([]string, 0, len(s.groups))
	for id, g := range s.groups {
		if g.kind != noType {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// GroupsByTopic returns the sorted IDs of the groups that subscribe to a topic, including classic groups that use the
// consumer protocol.
func (s *Shard) GroupsByTopic(topic string) []string {
	t := s.topics[topic]
	if t == nil {
		return nil
	}
	ids := make([]string, 0, len(t.groups))
	for g := range t.groups {
		ids = append(ids, g.id)
	}
	slices.Sort(ids)
	return ids
}

// SubscribedTopics returns the sorted names of the topics that any of the shard's consumer, share or streams groups
// subscribes to.
func (s *Shard) SubscribedTopics() []string {
	var topics []string
	for _, name := range slices.Sorted(maps.Keys(s.topics)) {
		if s.topics[name].hashed > 0 {
			topics = append(topics, name)
		}
	}
	return topics
}
