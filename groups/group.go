package groups

import (
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// Type is the type of a group.
type Type uint8

const (
	noType Type = iota // the group ID has only offsets
	Classic
	Consumer
	Share
	Streams
)

// String returns Kafka's name for the type, in lower case.
func (t Type) String() string {
	return [...]string{"none", "classic", "consumer", "share", "streams"}[t]
}

// State is a group state, using Kafka's names (ConsumerGroup, ShareGroup, StreamsGroup and ClassicGroupState). For a
// classic group, the log shows only Empty and Stable, because a rebalance in progress writes no records.
type State string

const (
	Empty       State = "Empty"       // no members
	NotReady    State = "NotReady"    // streams groups: the topology is missing or invalid
	Assigning   State = "Assigning"   // the target assignment is older than the group epoch
	Reconciling State = "Reconciling" // a member has not reached the target assignment
	Stable      State = "Stable"

	// These classic group states are known only to the coordinator. Members join during PreparingRebalance, and the
	// leader assigns partitions during CompletingRebalance.
	PreparingRebalance  State = "PreparingRebalance"
	CompletingRebalance State = "CompletingRebalance"
)

// MemberState is the reconciliation state of a member.
type MemberState uint8

const (
	MemberStable               MemberState = iota
	MemberUnrevokedPartitions              // must still revoke partitions
	MemberUnreleasedPartitions             // is waiting for partitions that other members own
	MemberUnrevokedTasks
	MemberUnreleasedTasks
	MemberUnknown // a state code that does not exist in Kafka 4.0 to 4.4
)

// String returns Kafka's name for the state.
func (s MemberState) String() string {
	return [...]string{
		"STABLE", "UNREVOKED_PARTITIONS", "UNRELEASED_PARTITIONS", "UNREVOKED_TASKS", "UNRELEASED_TASKS", "UNKNOWN",
	}[s]
}

// Group is a snapshot of a group as of one record in the log. It is shared and must not be modified. Fields that do not
// apply to the group's type are zero.
type Group struct {
	ID    string
	Type  Type
	State State
	// Epoch is the group epoch, or the generation of a classic group.
	Epoch int32
	// AssignmentEpoch is the epoch of the target assignment, or the generation of a classic group. It is -1 while the
	// group is being deleted.
	AssignmentEpoch int32
	// AssignmentTimestamp is when the target assignment was computed, in Unix milliseconds. It is 0 before Kafka 4.3,
	// which does not record it.
	AssignmentTimestamp int64
	// Hash is the stored metadata hash. It is nil until a group epoch record has been seen.
	Hash *StoredHash
	// Assignor is the server assignor that the most members prefer, with ties broken by name, or empty if no member has
	// a preference. For a classic group, it is the protocol name.
	Assignor string
	// Members is sorted by member ID.
	Members []*Member
	// SubscribedTopics is the sorted union of the members' subscribed topic names and the topics of all resolved
	// regular expressions. For a streams group, it holds the topology's source, repartition source and changelog
	// topics. The topics do not necessarily exist.
	SubscribedTopics []string
	// Regexes holds the resolved regular expressions, sorted by expression.
	Regexes []*Regex
	// Subscription is the subscription metadata that a Kafka 4.0 coordinator compares instead of a hash. It is nil if
	// there is no such record, and empty but non-nil if the record is empty. Since Kafka 4.1, a consumer group's next
	// epoch bump removes it.
	Subscription []SubscribedTopic
	Classic      *ClassicGroup
	Share        *ShareGroup
	Streams      *StreamsGroup
	// Anomalies is the number of the group's records that Kafka would refuse to replay.
	Anomalies   int64
	LastAnomaly *Anomaly
	Unreadable  Unreadable
	// Takeovers lists the static member takeovers in a classic group, most frequent first.
	Takeovers []Takeovers
	// Polled is set if the state comes from polling the coordinator. The group then has no hash and no timeouts, and a
	// classic group has no leader and an Epoch of -1.
	Polled bool
}

// MayLackTopics reports whether SubscribedTopics may be incomplete, because the records that name the topics
// were not read. That happens when the oldest segments of a partition are missing.
func (g *Group) MayLackTopics() bool {
	if g.Hash == nil {
		return false
	}
	unresolved := func(m *Member) bool {
		return m.SubscribedRegex != "" &&
			!slices.ContainsFunc(g.Regexes, func(r *Regex) bool { return r.Expression == m.SubscribedRegex })
	}
	return len(g.SubscribedTopics) == 0 && g.Hash.Value != 0 || slices.ContainsFunc(g.Members, (*Member).Ghost) ||
		slices.ContainsFunc(g.Members, unresolved)
}

// IsConsumerGroup reports whether each partition is assigned to one member, which commits its offsets. That is the case
// for KIP-848 consumer groups, and for classic groups with the protocol type "consumer".
func (g *Group) IsConsumerGroup() bool {
	return g.Type == Consumer || g.Classic != nil && g.Classic.ProtocolType == "consumer"
}

// StoredHash holds the group epoch and metadata hash from a group's latest metadata record (type 3, 11 or 17).
type StoredHash struct {
	// Value is the record's MetadataHash. It is 0 for a group without topics, and in records written by Kafka 4.0.
	Value int64
	// None is true if the record was written by Kafka 4.0, which has no hash. For a share group this is known for
	// certain. For a consumer group it is inferred when Group.Subscription exists and Value is 0.
	None bool
	// Epoch is the group epoch in the same record.
	Epoch     int32
	Offset    kafka.Offset
	Timestamp int64 // record timestamp, in Unix milliseconds
}

// Regex is a subscribed regular expression and the topics that the coordinator resolved it to.
type Regex struct {
	Expression string
	Topics     []string // sorted
	// Version is the metadata log offset at which the expression was resolved.
	Version int64
	// Timestamp is when the resolution began, in Unix milliseconds.
	Timestamp int64
	// Offset is the offset of the record.
	Offset kafka.Offset
}

// SubscribedTopic is a topic in the subscription metadata of a Kafka 4.0 coordinator.
type SubscribedTopic struct {
	Name       string
	TopicID    kafka.TopicID
	Partitions int32
	// RacksDigest is a checksum of the partitions' replica racks, or 0 if none are recorded. Only the KIP-848 preview in
	// Kafka 3.x records them.
	RacksDigest uint64
}

// Member is a member of a group.
type Member struct {
	ID string
	// InstanceID is the group.instance.id of a static member. It is empty for other
	// members.
	InstanceID           string
	RackID               string // empty if none
	ClientID, ClientHost string
	SubscribedTopics     []string // sorted
	SubscribedRegex      string   // empty if none
	Assignor             string   // preferred server assignor; empty if none
	// RebalanceTimeoutMs is -1 if unknown.
	RebalanceTimeoutMs int32
	// Classic holds the protocol data of a classic group member. It is nil in other groups.
	Classic *ClassicMember
	// SessionTimeoutMs is known only for members that use the classic protocol. It is 0 for other members, whose
	// session timeout is a group config.
	SessionTimeoutMs int32
	// ClassicProtocol is true if the member uses the classic protocol. In a consumer group, the coordinator compares
	// hashes when such a member joins, not when it sends a heartbeat.
	ClassicProtocol bool
	// Epoch is the member epoch, or the generation in a classic group. It is -1 for a member that is being removed, and
	// -2 for a static member that has left temporarily.
	Epoch         int32
	PreviousEpoch int32
	State         MemberState
	// Assigned, PendingRevocation and Target are sorted by topic. Streams
	// members have tasks instead.
	Assigned, PendingRevocation, Target []TopicPartitions
	Streams                             *StreamsMember

	rows memberRows
}

// Ghost reports whether only the member's current assignment is known. Its metadata record has not been seen yet or has
// been compacted away.
func (m *Member) Ghost() bool { return m.rows&rowMember == 0 }

// TopicPartitions is a set of partitions of one topic.
type TopicPartitions struct {
	// TopicID is zero in classic groups, whose assignments use topic names.
	TopicID kafka.TopicID `cbor:"TopicID"`
	// Topic is set only if the record contains the topic name, which is the case in classic groups and in ShareGroup.
	Topic      string  `cbor:"Topic"`
	Partitions []int32 `cbor:"Partitions"` // sorted
	// Epochs holds the member epoch at which each of Partitions was assigned. It is set only for partitions that a
	// consumer group member owns.
	Epochs []int32 `cbor:"Epochs"`
}

// ClassicGroup holds the fields specific to classic groups. It is nil for a simple group, which exists only because
// offsets were committed for its ID.
type ClassicGroup struct {
	ProtocolType string // "consumer", "connect", …
	Protocol     string
	Leader       string // member ID
	// StateTimestamp is when the group entered its current state, in Unix milliseconds, or -1 if unknown.
	StateTimestamp int64
}

// ShareGroup holds the fields specific to share groups: the partitions that have share state (record type 15).
type ShareGroup struct {
	Initializing, Initialized []TopicPartitions // sorted by topic
	// Deleting lists the topics whose share state is being deleted.
	Deleting []TopicPartitions
}

// StreamsGroup holds the fields specific to streams groups.
type StreamsGroup struct {
	// ValidatedTopologyEpoch is the topology epoch that the coordinator has validated, or -1 if none. It is always -1
	// in Kafka 4.1.
	ValidatedTopologyEpoch int32
	// AssignmentConfigs holds the configs used for the last assignment, sorted by key. Kafka 4.1 does not record them;
	// later releases always do.
	AssignmentConfigs []KeyValue
	// StoredDescriptionEpoch and FailedDescriptionEpoch are the topology epochs whose descriptions were stored and
	// rejected, respectively (Kafka 4.4), or -1 if none.
	StoredDescriptionEpoch, FailedDescriptionEpoch int32
	// Topology is nil until the topology record has been seen.
	Topology *Topology
}

// KeyValue is a config entry or a client tag.
type KeyValue struct{ Key, Value string }

// Topology is the topology of a streams group.
type Topology struct {
	Epoch         int32
	Subtopologies []Subtopology // in record order
}

// InternalTopic is an internal topic of a streams group, as described by the client.
type InternalTopic struct {
	Name string
	// Partitions and ReplicationFactor are 0 if the client leaves the choice to the coordinator.
	Partitions        int32
	ReplicationFactor int16
	Configs           []KeyValue // in record order
}

// TopicNames returns the names of the topics in list, in the same order.
func TopicNames(list []InternalTopic) []string {
	names := make([]string, len(list))
	for i := range list {
		names[i] = list[i].Name
	}
	return names
}

// Subtopology lists the topics that a subtopology's tasks read, which must exist, and the RepartitionSinks that the
// tasks write to. All lists are sorted by name.
type Subtopology struct {
	ID                        string
	Sources, RepartitionSinks []string
	// RepartitionSources and Changelogs are internal topics.
	RepartitionSources, Changelogs []InternalTopic
}

// StreamsMember holds the fields specific to streams group members.
type StreamsMember struct {
	TopologyEpoch int32
	ProcessID     string
	Endpoint      *Endpoint // nil if none
	ClientTags    []KeyValue
	// Assigned, PendingRevocation and Target hold the member's tasks.
	Assigned, PendingRevocation, Target Tasks
}

// Endpoint is the address at which a streams member serves interactive queries.
type Endpoint struct {
	Host string
	Port uint16
}

// Tasks groups tasks by role. Each list is sorted by subtopology.
type Tasks struct{ Active, Standby, Warmup []TaskIDs }

// ClassicMember holds the protocol data of a classic group member, whose meaning is defined by the client.
type ClassicMember struct {
	// Subscription is the member's metadata for the selected protocol. Assignment is the assignment that it received
	// from the leader.
	Subscription, Assignment []byte
	// Owned lists the partitions that the member still owned when it joined this generation. Only the cooperative
	// protocol (KIP-429) retains partitions; eager members revoke all of them first.
	Owned []TopicPartitions
	// Connect and Streams hold the parsed data of Kafka Connect and Kafka Streams clients. They are nil for other
	// clients and for unknown protocol versions.
	Connect *ConnectWorker
	Streams *StreamsThread
}

// ConnectWorker holds the fields specific to a Kafka Connect worker. The worker's assignment consists of connector
// tasks, with the connector name in place of the topic name.
type ConnectWorker struct {
	Connectors []string // connectors on this worker, sorted; their tasks may run elsewhere
	// ConfigOffset is the offset up to which the leader had read the connector configs.
	ConfigOffset int64
	// OwnConfigOffset is the offset up to which this worker had read them when it joined.
	OwnConfigOffset int64
	// Delay is the time in milliseconds until the tasks of a departed worker are reassigned
	// (scheduled.rebalance.max.delay.ms), or 0 if there are no such tasks.
	Delay int32
}

// StreamsThread holds the fields specific to a Kafka Streams thread that uses the classic protocol.
type StreamsThread struct {
	// Version is the protocol version that the thread uses. LatestVersion is the highest version that it supports.
	Version, LatestVersion int32
	// ProcessID identifies the instance. It survives a restart only if the instance has a persistent store.
	ProcessID string
	// Subtopologies holds the subtopology of each assigned partition, in the order of Member.Assigned.
	Subtopologies []int32
	Standby       []TaskIDs // includes warm-up tasks, which are indistinguishable
	// NextRebalance is when the thread is scheduled to rejoin, in Unix milliseconds. It is 0 for immediately, and
	// record.NoRebalance for never.
	NextRebalance int64
}

// TaskIDs is a set of tasks of one subtopology.
type TaskIDs struct {
	Subtopology string
	Partitions  []int32 // sorted
	// Epochs holds the member epoch at which each task was assigned. It is set only for active tasks that a member
	// owns.
	Epochs []int32
}
