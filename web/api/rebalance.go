package api

import "github.com/kraftside/kraftside/kafka"

// Rebalances is the rebalance history of one group.
type Rebalances struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Exists reports whether the group currently exists. A deleted group keeps its rebalances.
	Exists bool `json:"exists"`
	// Rebalances lists the matching rebalances, newest first.
	Rebalances []Rebalance `json:"rebalances"`
	// Episodes lists the episodes that the rebalances belong to, newest first, each with all its steps.
	Episodes []Episode `json:"episodes"`
	// Gaps lists the epochs that no instance observed, between those rebalances or directly before or after them.
	Gaps []Gap `json:"gaps"`
	// UnobservedEpoch is the group's current epoch, if the rebalance that began it is unknown. It is absent if a
	// particular rebalance was requested.
	UnobservedEpoch int32 `json:"unobservedEpoch,omitempty"`
	// BrokerLog is absent if no sidecar reads its broker's application log, and the request had none either.
	BrokerLog *BrokerLog `json:"brokerLog,omitempty"`
	Completeness
}

// RebalanceList is the response of /v1/rebalances: the rebalances of all groups, newest first.
type RebalanceList struct {
	// Rebalances lists the rebalances, newest first.
	Rebalances []Rebalance `json:"rebalances"`
	Completeness
	// Next is the value of the after parameter for the next page. It is opaque, and absent on the last page.
	Next string `json:"next,omitempty"`
}

// Rebalance is one bump of a group's epoch, with its causes and its effects.
type Rebalance struct {
	// ID identifies the rebalance, and is the same on every instance. It is derived from the cluster ID, the topic ID of
	// __consumer_offsets, and the partition and offset of the epoch bump.
	ID string `json:"id"`
	// Group is the group ID.
	Group string `json:"group"`
	// Type is the group type.
	Type string `json:"type"`
	// Epoch is the group epoch that the rebalance started, or the generation of a classic group.
	Epoch int32 `json:"epoch"`
	// PreviousEpoch is the group epoch before the bump.
	PreviousEpoch int32 `json:"previousEpoch"`
	// ProtocolType is the protocol type of a classic group, such as consumer or connect. With connect, topics stand for
	// connectors and partitions for tasks.
	ProtocolType string `json:"protocolType,omitempty"`
	// StartedAt is when the epoch bump was written. The log records only the end of a classic group's rebalance, so for
	// a classic group it is the end time.
	StartedAt Time `json:"startedAt"`
	// CompletedAt is when the last member reached its target assignment, or null if that has not happened.
	CompletedAt *Time `json:"completedAt"`
	// DurationMs is the time from [Rebalance.StartedAt] to [Rebalance.CompletedAt], or null. For a classic group it is
	// how long the coordinator was seen rebalancing, accurate to 2 s, or the time since the broker logged the start. It is
	// null if neither is known.
	DurationMs *int64 `json:"durationMs"`
	// FormerTopics holds the names of deleted topics, by ID. Assignments use the ID only if the rebalance also
	// involves another topic of that name.
	FormerTopics map[string]string `json:"formerTopics,omitempty"`
	// DurationPartial is true if [Rebalance.DurationMs] is only a lower bound, because the start was not observed.
	DurationPartial bool `json:"durationPartial,omitempty"`
	// RecordsMissing is true if compaction removed records before any instance read them, either during the rebalance or
	// since [Rebalance.PreviousEpoch]. Durations and costs are then absent, [Rebalance.CompletedAt] and
	// [Rebalance.SupersededBy] show only that the rebalance is over, and the members may reflect missed epochs too.
	RecordsMissing bool `json:"recordsMissing,omitempty"`
	// AfterGap is true if the instance missed records before the rebalance, so causes and pauses may be less precise.
	AfterGap bool `json:"afterGap,omitempty"`
	// TargetAt is when the target assignment was written, or null.
	TargetAt *Time `json:"targetAt"`
	// SupersededBy is the epoch of the bump that interrupted this rebalance before it completed, or null.
	SupersededBy *int32 `json:"supersededBy"`
	// Continues is the epoch of the earlier rebalance that this one continues.
	Continues *int32 `json:"continues,omitempty"`
	// Settled is true if the causes are final. That can require reading the metadata log past the time of the bump.
	Settled bool `json:"settled"`
	// Causes lists up to 32 causes, starting with the primary cause.
	Causes []Cause `json:"causes"`
	// MoreCauses is the number of causes omitted.
	MoreCauses int `json:"moreCauses,omitempty"`
	// Hash holds the metadata hash before and after the rebalance, or null if no hash was stored.
	Hash *HashChange `json:"hash"`
	// Members describes the effect on each member.
	Members []RebalanceMember `json:"members"`
	// Moved is the number of partitions that moved between members. A move that takes two generations counts in the
	// second.
	Moved int `json:"moved"`
	// Cost sums the pauses that have ended. It is absent if the records do not determine it, as for share groups.
	Cost *Cost `json:"cost,omitempty"`
	// Pauses lists the periods during which partitions were not consumed.
	Pauses []Pause `json:"pauses,omitempty"`
	// TraceID is the ID of the rebalance's trace, as 32 hexadecimal digits, whether or not the trace was exported. It
	// is null if the cluster ID or the topic ID of __consumer_offsets is unknown.
	TraceID *string `json:"traceId"`
	// ReplacedLog is true if the offsets of the rebalance and its evidence refer to a log that has since been replaced,
	// for example because __consumer_offsets was re-created or lost records.
	ReplacedLog bool `json:"replacedLog,omitempty"`
	// Polled is present if the rebalance was found by comparing two polls. Its other times are then the ends of the polls
	// that saw each step, it has no durations, cost or hash, and the epochs of a classic group are -1.
	Polled *Polled `json:"polled,omitempty"`
	// PolledEpochs is the number of epochs between those polls, of which only the net effect is known. For a classic group
	// it is an estimate from the generations that members report. It is absent if it is unknown.
	PolledEpochs int32 `json:"polledEpochs,omitempty"`
}

// Cause is one reason for a rebalance. The primary cause is listed first.
type Cause struct {
	// Kind is the type of cause. docs/causes.md describes each kind.
	Kind string `json:"kind"`
	// Summary describes the cause in one sentence.
	Summary string `json:"summary"`
	// Confidence is certain if the records prove the cause, and likely otherwise.
	Confidence string `json:"confidence"`
	// Reason explains why the cause is not certain, or is null.
	Reason *string `json:"reason"`
	// Advice says what to do. It is set only if a remedy is proven to help.
	Advice *string `json:"advice,omitempty"`
	// MemberID is the member that caused the rebalance, or null.
	MemberID *string `json:"memberId"`
	// Topic is the topic that changed, or null.
	Topic *string `json:"topic"`
	// TopicID is the ID of that topic, or null.
	TopicID *kafka.TopicID `json:"topicId"`
	// Field is the topic metadata that changed, or null for other kinds of cause:
	//   - topic: the topic was created or deleted.
	//   - id: the topic was deleted and re-created.
	//   - partitions: the partition count changed.
	//   - racks: the replica racks changed. There is one cause per partition.
	Field *string `json:"field"`
	// Partition is the partition that changed, or null.
	Partition *int32 `json:"partition"`
	// Before is the old value: a list such as racks, a single value, or empty.
	Before []string `json:"before"`
	// After is the new value, in the same form as [Cause.Before].
	After []string `json:"after"`
	// Evidence lists the records that support the cause.
	Evidence []Evidence `json:"evidence"`
	// Trigger is the event that made the coordinator notice the cause, or null if the cause itself did.
	Trigger *Trigger `json:"trigger"`
}

// Evidence is a log record that supports a cause or trigger.
type Evidence struct {
	// Log is metadata for the metadata log, offsets-N for partition N of __consumer_offsets, or broker for a line of a
	// broker's application log, which [Evidence.Detail] quotes.
	Log string `json:"log"`
	// Offset is the record's offset, or -1 for a polled change or a line.
	Offset kafka.Offset `json:"offset"`
	// Timestamp is the record's timestamp, or null if it is unknown.
	Timestamp *Time `json:"timestamp"`
	// Record is the name of the record type, or "poll" for a polled change.
	Record string `json:"record"`
	// Detail summarizes the record's content, or is null. It is "tombstone" for a tombstone.
	Detail *string `json:"detail"`
	// Polled is present if the evidence is a difference between two polls rather than a record.
	Polled *Polled `json:"polled,omitempty"`
}

// Trigger is the event that made the coordinator notice a cause, if the cause itself did not.
type Trigger struct {
	// Kind is the type of trigger:
	//   - topicTouched: a record changed the topic's metadata, which evicted its cached hash.
	//   - coordinatorMoved: the new coordinator started with an empty cache.
	//   - regexRefresh: regular expressions were resolved again.
	Kind string `json:"kind"`
	// Summary describes the trigger in one sentence.
	Summary string `json:"summary"`
	// Evidence lists the records that support the trigger.
	Evidence []Evidence `json:"evidence"`
}

// HashChange holds a group's stored metadata hash before and after a rebalance, and the hash computed from the metadata
// image that explains the stored hash.
type HashChange struct {
	// Before is the hash that was stored before the rebalance, or null if there was none.
	Before *Hash `json:"before"`
	// After is the hash that the rebalance stored.
	After Hash `json:"after"`
	// Computed is the hash of the metadata image that explains the stored hash. It is null until the causes are final,
	// and if the verdict is none.
	Computed *Hash `json:"computed"`
	// Verdict is the verdict at the time of the rebalance. It is pending until the causes are final.
	Verdict string `json:"verdict"`
	// Reason qualifies the verdict, or is null.
	Reason *string `json:"reason"`
}

// RebalanceMember is the effect of a rebalance on one member. In a streams group, the assignments are active tasks by
// subtopology.
type RebalanceMember struct {
	// MemberID is the member ID.
	MemberID string `json:"memberId"`
	// InstanceID is the group.instance.id of a static member, or null.
	InstanceID *string `json:"instanceId"`
	// ClientID is the member's client.id.
	ClientID string `json:"clientId"`
	// ClientHost is the address that the member connected from, as Kafka records it, such as /10.2.3.4.
	ClientHost string `json:"clientHost"`
	// Before is the member's assignment before the rebalance, or null if the member joined.
	Before *Assignment `json:"before"`
	// After is the member's target assignment. It is null if the member left or there is no target assignment yet.
	After *Assignment `json:"after"`
	// WaitedFor lists the members whose revocations this member waited for.
	WaitedFor []Wait `json:"waitedFor"`
	// ReconciledAt is when the member reached its target assignment, or null if it has not.
	ReconciledAt *Time `json:"reconciledAt"`
	// DurationMs is the time from the epoch bump to [RebalanceMember.ReconciledAt], or null.
	DurationMs *int64 `json:"durationMs"`
}

// Wait identifies a member that blocked another member during a rebalance, and the partitions that it had yet to
// revoke.
type Wait struct {
	// MemberID is the member ID.
	MemberID string `json:"memberId"`
	// Partitions lists the partitions that the member had yet to revoke.
	Partitions Assignment `json:"partitions"`
}
