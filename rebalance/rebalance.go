package rebalance

import (
	"fmt"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// Rebalance describes one bump of a group's epoch and the outcome of that bump. A Rebalance is shared and must not be
// modified.
type Rebalance struct {
	ID    ID          `cbor:"-"` // stored separately, like Members; see rows.go
	Group string      `cbor:"Group"`
	Type  groups.Type `cbor:"Type"`
	// ProtocolType is the protocol type of a classic group, such as "consumer" or "connect". For Kafka Connect,
	// connector tasks take the place of partitions.
	ProtocolType string `cbor:"ProtocolType"`
	// Epoch is the new group epoch, or the new generation of a classic group.
	Epoch         int32 `cbor:"Epoch"`
	PreviousEpoch int32 `cbor:"PreviousEpoch"`
	// StartedAt and CompletedAt are record timestamps in Unix milliseconds. CompletedAt is 0 until the last member has
	// reached Epoch. They are equal for a classic group, whose log records only the end of a rebalance.
	StartedAt   int64 `cbor:"StartedAt"`
	CompletedAt int64 `cbor:"CompletedAt"`
	// SeenAt is when the coordinator of a classic group first reported it as rebalancing, or 0 if the coordinator was
	// not polled in time. WithLog replaces it with the start according to the broker's log.
	SeenAt int64 `cbor:"SeenAt"`
	// SeenLate is set if the coordinator was not being polled just before SeenAt, so that the rebalance may have begun
	// much earlier.
	SeenLate bool `cbor:"SeenLate,omitempty"`
	// RecordsMissing is set if compaction removed records before they were read, either while the rebalance was open or
	// between PreviousEpoch and Epoch. CompletedAt and SupersededBy then show only that the rebalance is over, and
	// Members and Moved may include the changes of the missed epochs.
	RecordsMissing bool `cbor:"RecordsMissing,omitempty"`
	// AfterGap is set if records that preceded the bump were missed, so that its causes and pauses may be less precise.
	AfterGap bool `cbor:"AfterGap,omitempty"`
	// ReadSince is the time, in Unix milliseconds, since which the instance that explained the bump knew every record
	// of both logs, or 0 if it knew them from the start.
	ReadSince int64 `cbor:"ReadSince,omitempty"`
	// TargetAt is when the epoch's target assignment was written, or 0 until then. Since Kafka 4.3, it may be later
	// than the bump.
	TargetAt int64 `cbor:"TargetAt"`
	// SupersededBy is the epoch of a bump that occurred before this rebalance completed, or 0 if there was none. A
	// superseded rebalance never completes.
	SupersededBy int32 `cbor:"SupersededBy"`
	// Continues is the epoch of the rebalance that this one is the next step of, or 0. Only classic groups rebalance in
	// steps: members revoke partitions in one generation, and other members are assigned them in the next.
	Continues int32 `cbor:"Continues"`
	// Unfinished is set if another step will follow.
	Unfinished bool `cbor:"Unfinished"`
	// Settled is set once Causes and Hash are final.
	Settled bool `cbor:"Settled"`
	// Causes lists the causes, most decisive first. A settled rebalance has at least one.
	Causes []Cause `cbor:"Causes"`
	// MoreCauses is the number of causes beyond those listed.
	MoreCauses int   `cbor:"MoreCauses"`
	Hash       *Hash `cbor:"Hash"` // nil if the group type or Kafka release has no hash
	// Members lists the members before and after the bump, sorted by ID.
	Members []Member `cbor:"-"`
	// Moved is the number of partitions (active tasks, for a streams group) that move from one member to another. A
	// partition that a classic group revokes in one generation and assigns in the next counts toward the later one.
	Moved int `cbor:"Moved"`
	// Pauses lists the periods during which partitions were not consumed, based on records alone. It is final once the
	// rebalance is settled and no longer open. PausesKnown is false if records do not reveal pauses, as for share
	// groups.
	Pauses      []Pause `cbor:"Pauses"`
	PausesKnown bool    `cbor:"PausesKnown"`
	// Recovery is nil unless the lag of the paused partitions was monitored.
	Recovery *Recovery `cbor:"Recovery"`
	// Replaced is set if the log containing the rebalance's records has since been replaced. See Explainer.Replaced.
	Replaced bool `cbor:"-"`
	// EarlierSource is set if the source has since switched between polling and the log. See Explainer.SourceChanged.
	EarlierSource bool `cbor:"EarlierSource,omitempty"`
	// Polled is set if the rebalance was found by comparing two polls. Its times are then the ends of the polls that
	// saw each step, so their differences are not durations. A classic group's epochs are -1.
	Polled *Polled `cbor:"Polled,omitempty"`

	writesFailed bool // set only by WithLog
}

// Open reports whether the rebalance is still in progress, that is, neither completed nor superseded.
func (r *Rebalance) Open() bool { return r.CompletedAt == 0 && r.SupersededBy == 0 }

// Explained reports whether the causes of the rebalance are known.
func (r *Rebalance) Explained() bool {
	return r.Settled && len(r.Causes) > 0 && r.Causes[0].Kind != Unknown
}

// Hash holds a group's metadata hash before and after an epoch bump.
type Hash struct {
	// Before is the previously stored hash. It is valid only if HadBefore is set.
	Before    int64 `cbor:"Before"`
	HadBefore bool  `cbor:"HadBefore"`
	After     int64 `cbor:"After"`
	// Computed is the hash computed from the image that explains After or, if no image does, from the newest image at
	// that time.
	Computed int64             `cbor:"Computed"`
	Verdict  topichash.Verdict `cbor:"Verdict"`
	Reason   string            `cbor:"Reason"` // set if Verdict is topichash.Unknown
}

// Kind classifies the cause of a rebalance.
type Kind string

// These are the possible values of Cause.Kind.
const (
	Metadata                   Kind = "metadata" // a subscribed topic changed; see Field
	MemberJoined               Kind = "memberJoined"
	MemberLeft                 Kind = "memberLeft"
	MemberTimedOut             Kind = "memberTimedOut"
	SubscriptionChanged        Kind = "subscriptionChanged"
	RegexChanged               Kind = "regexChanged"  // a member changed its regular expression
	RegexResolved              Kind = "regexResolved" // a regular expression matches different topics
	AssignorChanged            Kind = "assignorChanged"
	FirstHash                  Kind = "firstHash" // the coordinator was upgraded from Kafka 4.0
	NoHash                     Kind = "noHash"    // the coordinator was downgraded to Kafka 4.0
	SharePartitionsInitialized Kind = "sharePartitionsInitialized"
	ShareOffsetsReset          Kind = "shareOffsetsReset"
	StreamsMemberChanged       Kind = "streamsMemberChanged"
	TopologyValidated          Kind = "topologyValidated"
	AssignmentConfigsChanged   Kind = "assignmentConfigsChanged"
	WarmupRefined              Kind = "warmupRefined"
	GroupConverted             Kind = "groupConverted"
	ClassicRebalance           Kind = "classicRebalance"
	FollowUp                   Kind = "followUp"          // the next step of the previous rebalance
	ConnectorsChanged          Kind = "connectorsChanged" // Kafka Connect connectors or their tasks changed
	ProbingRebalance           Kind = "probingRebalance"  // Kafka Streams checked on its warm-up tasks
	Unknown                    Kind = "unknown"

	memberRackChanged Kind = "memberRackChanged" // a member of a consumer group changed its client.rack
)

// Field identifies the topic property that changed.
type Field string

// These are the topic properties that a metadata hash covers.
const (
	FieldTopic      Field = "topic" // the topic was created or deleted
	FieldID         Field = "id"    // the topic was deleted and re-created
	FieldPartitions Field = "partitions"
	FieldRacks      Field = "racks"
)

// Confidence indicates whether a rebalance cause is proven by log records or only inferred.
type Confidence string

// These are the confidence levels. A Certain cause is proven by records. A Likely cause is inferred, and Cause.Reason
// gives the basis for the inference.
const (
	Certain Confidence = "certain"
	Likely  Confidence = "likely"
)

// Cause is one reason for a group epoch bump.
type Cause struct {
	Kind Kind `cbor:"Kind"`
	// Summary is a one-sentence description. It contains names from the logs, which earlier releases stored verbatim,
	// so it must be escaped for display.
	Summary    string        `cbor:"Summary"`
	Confidence Confidence    `cbor:"Confidence"`
	Reason     string        `cbor:"Reason"` // why the cause is not certain; empty if it is
	Advice     string        `cbor:"Advice"` // empty if nothing is proven to help
	Member     string        `cbor:"Member"` // member ID, if the cause concerns a member
	Topic      string        `cbor:"Topic"`
	TopicID    kafka.TopicID `cbor:"TopicID"`
	Field      Field         `cbor:"Field"`     // set if Kind is Metadata
	Partition  int32         `cbor:"Partition"` // -1 unless Field is FieldRacks
	// Before and After hold either the sorted replica racks of a partition or a single value: the partition count,
	// topic ID or topic name. Empty means that there was no value.
	Before   []string   `cbor:"Before"`
	After    []string   `cbor:"After"`
	Evidence []Evidence `cbor:"Evidence"`
	// Trigger is the event that made the coordinator notice the cause, or nil if the cause itself did.
	Trigger *Trigger `cbor:"Trigger"`
	// EndsConnectDelay is set for a FollowUp in which Kafka Connect reassigned the tasks that it had reserved for a
	// departed worker.
	EndsConnectDelay bool `cbor:"EndsConnectDelay,omitempty"`
	// LongerTimeoutHelps is set for a MemberJoined if the member had been in the group before, and a longer session
	// timeout or poll interval may have kept it there.
	LongerTimeoutHelps bool `cbor:"LongerTimeoutHelps,omitempty"`
}

// MetadataLog is the value of Evidence.Log for the metadata log. See OffsetsLog for __consumer_offsets.
const MetadataLog = "metadata"

// OffsetsLog returns the value of Evidence.Log for a __consumer_offsets partition.
func OffsetsLog(partition int32) string { return fmt.Sprintf("offsets-%d", partition) }

// Evidence identifies a log record that supports a cause or trigger.
type Evidence struct {
	Log       string       `cbor:"Log"`
	Offset    kafka.Offset `cbor:"Offset"`
	Timestamp int64        `cbor:"Timestamp"` // Unix milliseconds; the batch timestamp in the metadata log
	Record    string       `cbor:"Record"`
	Detail    string       `cbor:"Detail"`
	// PolledFrom and PolledUntil are the time range, in Unix milliseconds, of a change that was found by comparing two
	// polls. Offset is then not a log offset, and only orders the evidence. Both are 0 for a log record.
	PolledFrom  int64 `cbor:"PolledFrom,omitempty"`
	PolledUntil int64 `cbor:"PolledUntil,omitempty"`
}

// TriggerKind classifies the event that made the coordinator notice the cause of a rebalance.
type TriggerKind string

// These are the possible values of Trigger.Kind.
const (
	TopicTouched     TriggerKind = "topicTouched"     // a record changed the topic's metadata
	CoordinatorMoved TriggerKind = "coordinatorMoved" // the new coordinator started with an empty cache
	RegexRefresh     TriggerKind = "regexRefresh"     // regular expressions were resolved again
)

// Trigger is the event that made the coordinator notice the cause of a rebalance, which may have occurred much earlier.
type Trigger struct {
	Kind     TriggerKind `cbor:"Kind"`
	Summary  string      `cbor:"Summary"`
	Evidence []Evidence  `cbor:"Evidence"`
}

// Member describes the effect of a rebalance on one member.
type Member struct {
	MemberID   string `cbor:"MemberID"`
	InstanceID string `cbor:"InstanceID"`
	ClientID   string `cbor:"ClientID"`
	ClientHost string `cbor:"ClientHost"`
	// ProcessID is set for a Kafka Streams thread: see groups.Member.ProcessID.
	ProcessID string `cbor:"ProcessID,omitempty"`
	// RebalanceTimeoutMs is how long the member may take to revoke partitions. Clients that have a max.poll.interval.ms
	// send that value.
	RebalanceTimeoutMs int32 `cbor:"RebalanceTimeoutMs"`
	// SessionTimeoutMs is set only for classic group members. Other members use their group's session timeout.
	SessionTimeoutMs int32 `cbor:"SessionTimeoutMs"`
	// Before is the member's assignment at the bump, and After is its target assignment. For a streams group, these are
	// active tasks, with the subtopology in place of the topic. After is nil until there is a target assignment.
	Before []groups.TopicPartitions `cbor:"Before"`
	After  []groups.TopicPartitions `cbor:"After"`
	// Joined and Left are set if the bump added or removed the member.
	Joined bool `cbor:"Joined"`
	Left   bool `cbor:"Left"`
	// AdvancedAt is set for a member that left. It is when a new offset was last committed in any of its partitions, possibly by
	// an earlier owner, in Unix milliseconds. It is 0 if that is unknown.
	AdvancedAt int64 `cbor:"AdvancedAt,omitempty"`
	// WaitedFor lists the members that still owned partitions in this member's target assignment, as last observed
	// while it was waiting.
	WaitedFor []Wait `cbor:"WaitedFor"`
	// ReconciledAt is when the member reached the epoch with its full target assignment, in Unix milliseconds, or 0
	// until then.
	ReconciledAt int64 `cbor:"ReconciledAt"`

	departed wording.LoggedDeparture // set only by WithLog
}

// Wait identifies a member that has yet to revoke partitions that another member is waiting for.
type Wait struct {
	MemberID   string                   `cbor:"MemberID"`
	Partitions []groups.TopicPartitions `cbor:"Partitions"`
}
