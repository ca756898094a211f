package api

import "github.com/kraftside/kraftside/kafka"

// Group describes a group, its members, and the verdict on its metadata hash.
type Group struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Labels holds the labels that groups.rules gives the group. It is absent if there are none.
	Labels map[string]string `json:"labels,omitempty"`
	// MaxLagMs is the time lag objective that groups.rules gives the group. It is absent if there is none.
	MaxLagMs int64 `json:"maxLagMs,omitempty"`
	// Ignored is true if groups.rules says to ignore the group. All of its findings then have the severity "info".
	Ignored bool `json:"ignored,omitempty"`
	// Type is the group type.
	Type string `json:"type"`
	// State is the group state, under Kafka's name.
	State string `json:"state"`
	// Epoch is the group epoch, or the generation of a classic group. It is -1 if polling does not reveal it.
	Epoch int32 `json:"epoch"`
	// AssignmentEpoch is the epoch of the target assignment.
	AssignmentEpoch int32 `json:"assignmentEpoch"`
	// Coordinator is the broker that leads the group's partition of __consumer_offsets, or null if there is no known
	// leader.
	Coordinator *kafka.NodeID `json:"coordinator"`
	// OffsetsPartition is the partition of __consumer_offsets that stores the group. It is -1 for a polled group if that
	// topic is not visible.
	OffsetsPartition int32 `json:"offsetsPartition"`
	// Assignor is the name of the group's assignor, or null if it is unknown.
	Assignor *string `json:"assignor"`
	// ClientLibraries lists the client libraries that are consistent with the members' records: Java, librdkafka,
	// franz-go, sarama, kafka-go, KafkaJS, kafka-python or aiokafka. It is an inference, and is absent if the records
	// reveal nothing.
	ClientLibraries []string `json:"clientLibraries,omitempty"`
	// ClientLibraryUnconfirmed is set if the members may also use a library that kraftside does not know.
	ClientLibraryUnconfirmed bool `json:"clientLibraryUnconfirmed,omitempty"`
	// Framework is absent unless the members' records reveal one.
	Framework *Framework `json:"framework,omitempty"`
	// MigrationBlockers lists the known reasons why Kafka would refuse to convert this classic group to the consumer
	// protocol (KIP-848) while it has members: assignmentUserData, malformedProtocolData or migrationPolicy.
	MigrationBlockers []string `json:"migrationBlockers,omitempty"`
	// Members lists the group's members.
	Members []Member `json:"members"`
	// SubscribedTopics lists the topics that members subscribe to by name or by regular expression, whether or not the
	// topics exist.
	SubscribedTopics []string `json:"subscribedTopics"`
	// UsesTopic is present only in a list that is filtered by topic. It is "subscription", or "offsets" if the group only has offsets in it.
	UsesTopic string `json:"usesTopic,omitempty"`
	// Regexes lists the members' regular expressions and the topics that they match.
	Regexes []Regex `json:"regexes,omitempty"`
	// MissingTopics lists the subscribed topics that do not exist. It is absent in lists, and while the data is not
	// current.
	MissingTopics []MissingTopic `json:"missingTopics,omitempty"`
	// Unread lists the partitions of subscribed topics that are in no member's current or target assignment. It is
	// absent in lists, and while the data is not current.
	Unread Assignment `json:"unread,omitempty"`
	// MetadataHash holds the stored and computed hashes and the verdict.
	MetadataHash MetadataHash `json:"metadataHash"`
	// OutdatedTopics lists the topics whose hash in the coordinator's cache is out of date, if the verdict is pending
	// or stale. The coordinator evicts a cached hash only when that topic's metadata changes.
	OutdatedTopics []string `json:"outdatedTopics,omitempty"`
	// TopicHashes lists the topic hashes that make up the group's hash, sorted by name. It is absent in lists, and if
	// the verdict is none.
	TopicHashes []GroupTopicHash `json:"topicHashes,omitempty"`
	// ReadAt is the position in both logs that the entry reflects.
	ReadAt ReadAt `json:"readAt"`
	// Polled is present if the group is polled instead of read from __consumer_offsets. It then has no stored hash, its
	// members have no state, and a classic group has no leader.
	Polled *GroupPoll `json:"polled,omitempty"`
	// Diagnosis lists what is wrong with the group now.
	Diagnosis *Diagnosis `json:"diagnosis,omitempty"`
	// Baseline is what is normal for the group. It is absent in lists, and until something has been learned.
	Baseline *Baseline `json:"baseline,omitempty"`
	// Lag is absent if the group has no committed offsets, or if the instance does not report lag.
	Lag *GroupLag `json:"lag,omitempty"`

	// Classic is set for classic groups.
	Classic *Classic `json:"classic,omitempty"`
	// Share is set for share groups that have share state.
	Share *Share `json:"share,omitempty"`
	// Streams is set for streams groups.
	Streams *Streams `json:"streams,omitempty"`
	// Anomalies is set if the group has records that Kafka would not replay.
	Anomalies *Anomalies `json:"anomalies,omitempty"`
	// Takeovers lists the static members of a classic group that were replaced by another consumer, most frequent first.
	Takeovers []Takeovers `json:"takeovers,omitempty"`
	// NotCurrent lists the reasons why the group's data is not current, and is absent if it is current. Lists report it
	// once, next to the groups.
	NotCurrent []NotCurrent `json:"notCurrent,omitempty"`
}

// Member is a member of a group.
type Member struct {
	// MemberID is the member ID.
	MemberID string `json:"memberId"`
	// InstanceID is the group.instance.id of a static member, or null.
	InstanceID *string `json:"instanceId"`
	// RackID is the member's client.rack, or null.
	RackID *string `json:"rackId"`
	// ClientID is the member's client.id.
	ClientID string `json:"clientId"`
	// ClientHost is the address that the member connected from, as Kafka records it, such as /10.2.3.4.
	ClientHost string `json:"clientHost"`
	// SubscribedTopics lists the topics that the member subscribes to by name.
	SubscribedTopics []string `json:"subscribedTopics"`
	// SubscribedRegex is the member's regular expression, or null.
	SubscribedRegex *string `json:"subscribedRegex"`
	// MemberEpoch is the member epoch.
	MemberEpoch int32 `json:"memberEpoch"`
	// State is the member's reconciliation state. It is null in classic groups.
	State *string `json:"state"`
	// Assigned is the member's current assignment. A member of a streams group has tasks in [Member.Streams] instead.
	Assigned Assignment `json:"assigned"`
	// PendingRevocation lists the partitions that the member must still revoke.
	PendingRevocation Assignment `json:"pendingRevocation,omitempty"`
	// Target is the member's target assignment. It is null in classic groups.
	Target *Assignment `json:"target"`

	// Streams is set for members of streams groups.
	Streams *StreamsMember `json:"streams,omitempty"`
	// Classic is set only for Kafka Connect workers and for Kafka Streams clients that use the classic protocol.
	Classic *ClassicClient `json:"classic,omitempty"`
	// ClassicProtocol is set for a member of a consumer group that still uses the classic protocol.
	ClassicProtocol bool `json:"classicProtocol,omitempty"`
	// Unparsable lists the protocol data of a classic consumer that cannot be parsed: subscription, assignment or both.
	// [Member.SubscribedTopics] or [Member.Assigned] is then empty because it is unknown.
	Unparsable []string `json:"unparsable,omitempty"`
}

// Assignment maps topics to partition numbers. The key is the topic name, or the topic ID if the topic is not in the
// metadata image. For tasks, the key is the subtopology or the connector.
type Assignment map[string][]int32

// Regex is a subscription pattern, the topics that the coordinator resolved it to, and the metadata offset at which it
// was resolved.
type Regex struct {
	// Expression is the regular expression.
	Expression string `json:"expression"`
	// Topics lists the topics that matched.
	Topics []string `json:"topics"`
	// MetadataOffset is the metadata offset at which the expression was resolved, or null if it is unknown.
	MetadataOffset *kafka.Offset `json:"metadataOffset"`
	// Timestamp is when the expression was resolved, or null if that is unknown.
	Timestamp *Time `json:"timestamp"`
}

// MetadataHash compares the hash that the coordinator stored with the hash computed from the metadata image.
type MetadataHash struct {
	// Scheme is the hashing scheme, kafka-xxh3.
	Scheme string `json:"scheme"`
	// Stored is the hash that the coordinator stored, or null if there is none.
	Stored *Hash `json:"stored"`
	// StoredAtEpoch is the group epoch at which the hash was stored, or null.
	StoredAtEpoch *int32 `json:"storedAtEpoch"`
	// Computed is the hash according to the metadata log. It is null if the verdict is none or the metadata is unknown.
	Computed *Hash `json:"computed"`
	// ComputedAtOffset is the metadata offset at which the hash was computed, or null.
	ComputedAtOffset *kafka.Offset `json:"computedAtOffset"`
	// Verdict is the result of the comparison. While the group's partition of __consumer_offsets is behind or
	// unreadable, it stays as it was when the partition was last read to the end.
	//   - match: the hashes are equal.
	//   - pending: the coordinator will recompute a hash at the next heartbeat. After two heartbeat intervals or the
	//     session timeout, the verdict becomes stale.
	//   - stale: the coordinator uses outdated topic hashes. The group will rebalance when the metadata of an outdated
	//     topic changes or the coordinator moves.
	//   - unknown: the verdict cannot be determined; see [MetadataHash.Reason].
	//   - none: there is no hash, as for classic groups and Kafka 4.0.
	//   - drift: no metadata image explains the stored hash.
	Verdict string `json:"verdict"`
	// Reason is set only if the verdict is unknown. It is olderThanHistory, behindCoordinator, notStoredYet, noMembers,
	// noMetadata, notPolled, tooManyMixes or, for a polled group, notReported.
	Reason *string `json:"reason"`
	// Since is when the coordinator's hash became outdated, if the verdict is pending or stale.
	Since *Time `json:"since"`
	// KIP is the group's hash as the text of KIP-1101 specifies it. It is absent in lists, and if the verdict is none.
	KIP *Hash `json:"kip,omitempty"`
}

// ReadAt is the position in both logs that a response reflects: the offsets of the last metadata record and of the last
// record in the group's partition.
type ReadAt struct {
	// MetadataOffset is the offset of the last metadata record read, or null if there is none.
	MetadataOffset *kafka.Offset `json:"metadataOffset"`
	// Offset is the offset of the last record read from the group's partition of __consumer_offsets, or null if there
	// is none.
	Offset *kafka.Offset `json:"offset"`
}

// After reports whether r has fresher metadata than o or, on a tie, a later offset in __consumer_offsets. Of two
// instances that report the same group, the one with the fresher metadata has the higher leader epoch.
func (r ReadAt) After(o ReadAt) bool {
	a, b := OrUnknown(r.MetadataOffset), OrUnknown(o.MetadataOffset)
	return a > b || a == b && OrUnknown(r.Offset) > OrUnknown(o.Offset)
}

// Anomalies counts the group's records that Kafka would not replay.
type Anomalies struct {
	// Count is the number of such records.
	Count int64 `json:"count"`
	// Last is the most recent of them.
	Last Anomaly `json:"last"`
}

// Anomaly is a record that Kafka would not replay.
type Anomaly struct {
	// Kind is the type of anomaly.
	Kind string `json:"kind"`
	// Offset is the record's offset, or null if it is unknown.
	Offset *kafka.Offset `json:"offset"`
	// Timestamp is the record's timestamp, or null if it is unknown.
	Timestamp *Time `json:"timestamp"`
	// Record is the name of the record type, or null if it is unknown.
	Record *string `json:"record"`
	// Reason explains why Kafka would not replay the record.
	Reason string `json:"reason"`
}
