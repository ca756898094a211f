package rebalance

import (
	"fmt"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// Rebalance is one bump of a group's epoch and what came of it. It is shared
// and must not be written to.
type Rebalance struct {
	ID    ID          `cbor:"-"` // see rows.go, as of Members
	Group string      `cbor:"Group"`
	Type  groups.Type `cbor:"Type"`
	// ProtocolType of a classic group is "consumer", or what its members are instead, such as
	// "connect". Partitions are then what those have: tasks of connectors.
	ProtocolType string `cbor:"ProtocolType"`
	// Epoch is the group epoch that it brought; of a classic group, the
	// generation.
	Epoch         int32 `cbor:"Epoch"`
	PreviousEpoch int32 `cbor:"PreviousEpoch"`
	// StartedAt and CompletedAt are the times of records, in milliseconds since
	// 1970. CompletedAt is 0 until the last member has reached Epoch; of a
	// classic group, whose log tells no more than the end, both are equal.
	StartedAt   int64 `cbor:"StartedAt"`
	CompletedAt int64 `cbor:"CompletedAt"`
	// SeenAt is when the coordinator of a classic group first said that it was rebalancing, 0 if
	// nobody asked it in time. No log has it.
	SeenAt int64 `cbor:"SeenAt"`
	// TargetAt is when the target assignment of the epoch was written, 0 until
	// then: from Kafka 4.3 on that may be later than the bump.
	TargetAt int64 `cbor:"TargetAt"`
	// SupersededBy is the epoch of the bump that came before this one was
	// completed, 0 if none did. It will not be completed then.
	SupersededBy int32 `cbor:"SupersededBy"`
	// Continues is the epoch of the rebalance whose next step this one is, 0 for
	// none. Only classic groups have such steps: in one generation members give up
	// partitions, and in the next one others get them.
	Continues int32 `cbor:"Continues"`
	// Unfinished says that another step will follow.
	Unfinished bool `cbor:"Unfinished"`
	// Settled says that Causes and Hash are final.
	Settled bool `cbor:"Settled"`
	// Causes has the deciding one first. At least one is there once the
	// rebalance is settled.
	Causes []Cause `cbor:"Causes"`
	// MoreCauses is the number of causes beyond those listed.
	MoreCauses int   `cbor:"MoreCauses"`
	Hash       *Hash `cbor:"Hash"` // nil where the type of group or the release has none
	// Members are those before and after, sorted by id.
	Members []Member `cbor:"-"`
	// Moved is the number of partitions, of a streams group of active tasks,
	// that are taken from one member and given to another. What a classic group takes in one
	// generation and gives in the next counts in the next.
	Moved int `cbor:"Moved"`
	// Pauses are the times in which nobody read partitions, by the records alone. They are final once
	// it is settled and not open. PausesKnown is false where records do not tell, as of share groups.
	Pauses      []Pause `cbor:"Pauses"`
	PausesKnown bool    `cbor:"PausesKnown"`
	// Recovery is nil unless somebody watched the lag of these partitions.
	Recovery *Recovery `cbor:"Recovery"`
	// Replaced says that another log has come in the place of the one that has the
	// records of it: see Explainer.Replaced.
	Replaced bool `cbor:"-"`
}

// Open reports whether members have yet to reach the epoch.
func (r *Rebalance) Open() bool { return r.CompletedAt == 0 && r.SupersededBy == 0 }

// Explained reports whether the causes are known.
func (r *Rebalance) Explained() bool {
	return r.Settled && len(r.Causes) > 0 && r.Causes[0].Kind != Unknown
}

// Hash is the group's MetadataHash beside the bump.
type Hash struct {
	// Before is what was stored until then, if HadBefore.
	Before    int64 `cbor:"Before"`
	HadBefore bool  `cbor:"HadBefore"`
	After     int64 `cbor:"After"`
	// Computed is the hash by the image that explains After; where none does,
	// by the newest image of that time.
	Computed int64             `cbor:"Computed"`
	Verdict  topichash.Verdict `cbor:"Verdict"`
	Reason   string            `cbor:"Reason"` // of topichash.Unknown
}

// Kind is the kind of a cause.
type Kind string

// The kinds of causes.
const (
	Metadata                   Kind = "metadata" // of a subscribed topic, see Field
	MemberJoined               Kind = "memberJoined"
	MemberLeft                 Kind = "memberLeft"
	MemberTimedOut             Kind = "memberTimedOut"
	SubscriptionChanged        Kind = "subscriptionChanged"
	RegexChanged               Kind = "regexChanged"  // that of a member
	RegexResolved              Kind = "regexResolved" // to other topics than before
	AssignorChanged            Kind = "assignorChanged"
	FirstHash                  Kind = "firstHash" // the coordinator was upgraded from Kafka 4.0
	NoHash                     Kind = "noHash"    // the coordinator went back to Kafka 4.0
	SharePartitionsInitialized Kind = "sharePartitionsInitialized"
	StreamsMemberChanged       Kind = "streamsMemberChanged"
	TopologyValidated          Kind = "topologyValidated"
	AssignmentConfigsChanged   Kind = "assignmentConfigsChanged"
	WarmupRefined              Kind = "warmupRefined"
	GroupConverted             Kind = "groupConverted"
	ClassicRebalance           Kind = "classicRebalance"
	FollowUp                   Kind = "followUp"          // the next step of the rebalance before
	ConnectorsChanged          Kind = "connectorsChanged" // of Kafka Connect, or their tasks
	ProbingRebalance           Kind = "probingRebalance"  // of Kafka Streams, for its warm-up tasks
	Unknown                    Kind = "unknown"
)

// Field is what of a topic changed.
type Field string

// The fields that a hash covers.
const (
	FieldTopic      Field = "topic" // it appeared or disappeared
	FieldID         Field = "id"    // it was deleted and created again
	FieldPartitions Field = "partitions"
	FieldRacks      Field = "racks"
)

// Confidence reports whether records prove a cause.
type Confidence string

// Certain causes are proven by records; Likely ones say what they rest on.
const (
	Certain Confidence = "certain"
	Likely  Confidence = "likely"
)

// Cause is one reason for a bump.
type Cause struct {
	Kind Kind `cbor:"Kind"`
	// Summary is one sentence. It holds names as they are in the logs, which
	// are to be escaped before they are shown.
	Summary    string        `cbor:"Summary"`
	Confidence Confidence    `cbor:"Confidence"`
	Reason     string        `cbor:"Reason"` // why it is not certain; empty if it is
	Advice     string        `cbor:"Advice"` // what to do, empty where nothing is proven to help
	Member     string        `cbor:"Member"` // member id, where it is about one
	Topic      string        `cbor:"Topic"`
	TopicID    kafka.TopicID `cbor:"TopicID"`
	Field      Field         `cbor:"Field"`     // of Metadata
	Partition  int32         `cbor:"Partition"` // of FieldRacks, else -1
	// Before and After are the racks of a partition, sorted, or one value: the
	// number of partitions, the topic id, the topic's name. Empty is none.
	Before   []string   `cbor:"Before"`
	After    []string   `cbor:"After"`
	Evidence []Evidence `cbor:"Evidence"`
	// Trigger is what made the coordinator look, nil if the cause itself did.
	Trigger *Trigger `cbor:"Trigger"`
}

// MetadataLog is the Log of evidence from the metadata log; that of a
// partition of __consumer_offsets is OffsetsLog.
const MetadataLog = "metadata"

// OffsetsLog is the Log of evidence from a partition of __consumer_offsets.
func OffsetsLog(partition int32) string { return fmt.Sprintf("offsets-%d", partition) }

// Evidence is a record.
type Evidence struct {
	Log       string       `cbor:"Log"`
	Offset    kafka.Offset `cbor:"Offset"`
	Timestamp int64        `cbor:"Timestamp"` // milliseconds since 1970; in the metadata log that of the batch
	Record    string       `cbor:"Record"`
	Detail    string       `cbor:"Detail"`
}

// TriggerKind is the kind of a trigger.
type TriggerKind string

// The kinds of triggers.
const (
	TopicTouched     TriggerKind = "topicTouched"     // a record named the topic
	CoordinatorMoved TriggerKind = "coordinatorMoved" // and began with an empty cache
	RegexRefresh     TriggerKind = "regexRefresh"     // regular expressions were resolved again
)

// Trigger is what made the coordinator notice a cause.
type Trigger struct {
	Kind     TriggerKind `cbor:"Kind"`
	Summary  string      `cbor:"Summary"`
	Evidence []Evidence  `cbor:"Evidence"`
}

// Member is what the rebalance means for one member.
type Member struct {
	MemberID   string `cbor:"MemberID"`
	InstanceID string `cbor:"InstanceID"`
	ClientID   string `cbor:"ClientID"`
	ClientHost string `cbor:"ClientHost"`
	// RebalanceTimeoutMs is how long it may take to give up partitions. Clients with
	// max.poll.interval.ms send that.
	RebalanceTimeoutMs int32 `cbor:"RebalanceTimeoutMs"`
	// SessionTimeoutMs is that of a member of a classic group. Others have their group's.
	SessionTimeoutMs int32 `cbor:"SessionTimeoutMs"`
	// Before is what it had at the bump, After what it is to get. Of a streams
	// group they are active tasks, with the subtopology in place of the topic.
	// After is nil as long as there is no target assignment.
	Before []groups.TopicPartitions `cbor:"Before"`
	After  []groups.TopicPartitions `cbor:"After"`
	// Joined and Left say that it was not there before, or is not any more.
	Joined bool `cbor:"Joined"`
	Left   bool `cbor:"Left"`
	// WaitedFor are the members that had partitions it is to get, as last seen
	// while it waited for them.
	WaitedFor []Wait `cbor:"WaitedFor"`
	// ReconciledAt is when it reached the epoch with all it is to get, in
	// milliseconds since 1970; 0 until then.
	ReconciledAt int64 `cbor:"ReconciledAt"`
}

// Wait is a member that has yet to release partitions.
type Wait struct {
	MemberID   string                   `cbor:"MemberID"`
	Partitions []groups.TopicPartitions `cbor:"Partitions"`
}
