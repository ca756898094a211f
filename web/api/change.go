package api

import "github.com/kraftside/kraftside/kafka"

// ChangeList is the response of /v1/changes: metadata changes, newest first.
type ChangeList struct {
	// Changes lists the metadata changes, newest first.
	Changes []Change `json:"changes"`
	Completeness
	// Next is the value of the after parameter for the next page. It is opaque, and absent on the last page.
	Next string `json:"next,omitempty"`
}

// Change describes the effect of one batch or transaction in the metadata log.
type Change struct {
	// Offset is the offset of the change's last record, or -1 for a polled change.
	Offset kafka.Offset `json:"offset"`
	// FromOffset is the offset of the change's first record, or -1 for a polled change.
	FromOffset kafka.Offset `json:"fromOffset"`
	// Epoch is the leader epoch of the metadata log at the change.
	Epoch kafka.Epoch `json:"epoch"`
	// Timestamp is when the records were written.
	Timestamp Time `json:"timestamp"`
	// Polled is present if the change is the difference between two polls. [Change.Timestamp] is then within its range.
	Polled *Polled `json:"polled,omitempty"`
	// ReplacedLog is absent if the change belongs to the current metadata log, 1 if it belongs to the log that the
	// current one replaced, and so on. A switch to or from polling counts as a replacement.
	ReplacedLog int64 `json:"replacedLog,omitempty"`
	// Snapshot is true if the change was derived by diffing a snapshot, because the instance was down for longer than
	// the log is retained. It may have happened at any time since [Change.FromOffset].
	Snapshot bool `json:"snapshot"`
	// Changes lists up to 100 of the individual differences.
	Changes []MetadataChange `json:"changes"`
	// MoreChanges is the number of differences omitted from [Change.Changes].
	MoreChanges int `json:"moreChanges,omitempty"`
	// Rebalances lists the rebalances that the change caused or triggered, oldest first. It is empty in events.
	Rebalances []SetOff `json:"rebalances"`
}

// MetadataChange is a single difference in the metadata.
type MetadataChange struct {
	// Kind is the type of change. These kinds need explanation:
	//   - brokerRestarted: if the broker advertises a listener differently, [MetadataChange.Name] is that listener.
	//   - leaderUnclean: a replica outside the ISR became the leader, so records may be lost.
	//   - leaderEmptied: the new leader's disk was replaced, so records may be lost.
	//   - minIsrLost, minIsrBack: partitions fell below min.insync.replicas, or recovered.
	//   - credentialChanged: a SCRAM credential changed. An update may only have salted the same password again. Secrets
	//     are never included.
	//   - migratedFromZooKeeper: a controller copied all topics and settings from ZooKeeper (KIP-866).
	//     [MetadataChange.After] is the number of topics.
	//   - logReplaced: the controllers were reformatted, or restored from a backup. The log diverges from the offset in
	//     [MetadataChange.After].
	//   - sourceChanged: kraftside switched between the metadata log and polling.
	Kind string `json:"kind"`
	// Summary describes the change in one sentence.
	Summary string `json:"summary"`
	// Topic is the affected topic, or null.
	Topic *string `json:"topic"`
	// TopicID is the ID of the affected topic, or null.
	TopicID *kafka.TopicID `json:"topicId"`
	// Partition is the affected partition, or the lowest one if there are several. It is null for other changes.
	Partition *int32 `json:"partition"`
	// Broker is the affected broker, or null.
	Broker *kafka.NodeID `json:"broker"`
	// Before is the old value: a list of racks or replicas, a single value such as a partition count, or empty.
	Before []string `json:"before"`
	// After is the new value, in the same form as [MetadataChange.Before].
	After []string `json:"after"`
	// Resource is the resource that a config, quota or credential applies to.
	Resource string `json:"resource,omitempty"`
	// Name is the config or quota key, feature name, ACL ID or SCRAM mechanism.
	Name string `json:"name,omitempty"`
	// Partitions is the number of affected partitions. A broker outage is a single change, which counts the partitions
	// that lost a replica.
	Partitions int `json:"partitions,omitempty"`
	// Leaderless is the number of partitions left without a leader.
	Leaderless int `json:"leaderless,omitempty"`
	// BelowMinISR is the number of partitions left below min.insync.replicas.
	BelowMinISR int `json:"belowMinIsr,omitempty"`
	// Directories is the number of log directories that the broker lost.
	Directories int `json:"directories,omitempty"`
}

// SetOff is a rebalance that is attributed to a metadata change. The change is either the rebalance's cause, or the
// trigger that made the coordinator notice the cause.
type SetOff struct {
	// ID is the rebalance ID.
	ID string `json:"id"`
	// Group is the group ID.
	Group string `json:"group"`
	// Type is the group type.
	Type string `json:"type"`
	// Epoch is the group epoch that the rebalance started, or the generation of a classic group.
	Epoch int32 `json:"epoch"`
	// SkippedEpochs is the number of epochs immediately before [SetOff.Epoch] that the reporting instance did not see.
	SkippedEpochs int32 `json:"skippedEpochs,omitempty"`
	// StartedAt is when the rebalance started.
	StartedAt Time `json:"startedAt"`
	// As is cause if the change caused the rebalance, or trigger if it only made the coordinator notice an earlier
	// cause.
	As string `json:"as"`
}

// These are the values of SetOff.As.
const (
	AsCause   = "cause"
	AsTrigger = "trigger"
)
