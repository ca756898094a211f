package api

import "github.com/kraftside/kraftside/kafka"

// Lag is a group's consumer lag in one partition or across several. Across partitions, message counts and rates are
// sums, and the other fields describe the worst partition.
type Lag struct {
	// State is the trend of the consumer lag:
	//   - unknown: see [Lag.Problem].
	//   - keepsUp: at or near the log end at the last commit, and the next commit is not overdue.
	//   - catchingUp: consuming faster than producers write.
	//   - behind: consuming about as fast as producers write, or the rate is not known yet.
	//   - fallingBehind: consuming slower than producers write.
	//   - stalled: messages are waiting, and the group is not committing.
	State string `json:"state"`
	// Messages is the number of messages that the group has not committed. It is null if the state is unknown.
	Messages *int64 `json:"messages"`
	// AgeMs is the estimated age of the oldest message that the group has not committed. It is null if the state is
	// unknown.
	AgeMs *int64 `json:"ageMs"`
	// MinAgeMs is the lower bound of the true age. It is null if the state is unknown.
	MinAgeMs *int64 `json:"minAgeMs"`
	// MaxAgeMs is the upper bound of the true age. It is null if there is no bound or the state is unknown.
	MaxAgeMs *int64 `json:"maxAgeMs"`
	// ByTimestamp is true if the age is based on the message's timestamp.
	ByTimestamp bool `json:"byTimestamp,omitempty"`
	// ReadRate is the consumption rate, in messages per second.
	ReadRate float64 `json:"readRate"`
	// WriteRate is the production rate, in messages per second.
	WriteRate float64 `json:"writeRate"`
	// CatchUpInMs is the estimated time until the group reaches the log end, or null if it is not catching up.
	CatchUpInMs *int64 `json:"catchUpInMs"`
	// LossInMs is the estimated time until retention may delete messages that the group has not committed, or null.
	LossInMs *int64 `json:"lossInMs"`
	// Lost is the number of messages that were deleted before the group committed them.
	Lost int64 `json:"lost,omitempty"`
	// Ahead is the number of offsets by which the group is past the log end offset.
	Ahead int64 `json:"ahead,omitempty"`
	// Problem explains why the lag is unknown or outdated.
	Problem string `json:"problem,omitempty"`
}

// GroupLag is the lag of a group.
type GroupLag struct {
	Lag
	// AsOf is when the lag was last sampled. Lag is not part of the state that readAt identifies.
	AsOf Time `json:"asOf"`
	// UnknownPartitions is the number of partitions whose lag is unknown.
	UnknownPartitions int `json:"unknownPartitions,omitempty"`
	// UncommittedPartitions is the number of further partitions of the same topics in which no offset is committed. The figures
	// do not include them. It is counted only for a group whose members have all left, and list responses omit it.
	UncommittedPartitions int `json:"uncommittedPartitions,omitempty"`
	// Dormant is true if the group appears to be abandoned. It has then had no members and no commit for 6 hours, and no
	// habit explains that, or it belonged to a single process.
	Dormant bool `json:"dormant,omitempty"`
	// Partitions holds the lag per partition, sorted by topic and partition number. List responses omit it.
	Partitions []PartitionLag `json:"partitions,omitempty"`
	// History holds the total lag during about the last hour, oldest first. List responses omit it. It is kept in
	// memory, so it begins again when the instance restarts.
	History []LagSample `json:"history,omitempty"`
}

// LagSample is a group's peak total lag during an interval of up to a minute. An interval in which lag was not polled
// has no sample.
type LagSample struct {
	// At is the end of the interval.
	At Time `json:"at"`
	// Messages is the peak number of uncommitted messages. It is null if the lag of any partition was unknown.
	Messages *int64 `json:"messages"`
	// AgeMs is the peak estimated age of the oldest uncommitted message. It is null if [LagSample.Messages] is.
	AgeMs *int64 `json:"ageMs"`
}

// PartitionLag is the lag of a group in a partition.
type PartitionLag struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Members lists the IDs of the members that own the partition. Only a share group can have more than one.
	Members []string `json:"members"`
	// Leader is the partition's leader. It is present only in the response for a single group, and only if there is one.
	Leader *kafka.NodeID `json:"leader,omitempty"`
	// CommittedOffset is the group's committed offset, or -1 if there is none or a share group's start offset is unknown.
	CommittedOffset int64 `json:"committedOffset"`
	// EndOffset is the partition's high watermark, or null if it is unknown.
	EndOffset *int64 `json:"endOffset"`
	Lag
	// CommittedAt is when the committed offset last changed, or null if that is unknown. For a polled group, it is when
	// a poll first saw the offset, which may have been committed much earlier.
	CommittedAt *Time `json:"committedAt"`
	// AgeAtCommitMs is the age of the oldest uncommitted message at that time, or null if it is unknown.
	AgeAtCommitMs *int64 `json:"ageAtCommitMs"`
	// Note qualifies the lag:
	//   - markers: only transaction markers and aborted records remain.
	//   - mayBeMarker: one offset remains, which may be a transaction marker.
	//   - mayBeAborted: the remaining offsets may belong to an aborted transaction.
	//   - openTransaction: an open transaction blocks read_committed consumers.
	//   - compacted: compaction may have removed messages, so the true lag may be lower.
	//   - unsubscribed: no member subscribes to the topic, so totals exclude the partition.
	//   - unowned: the partition has neither an owner nor a committed offset, so all of its messages count.
	Note string `json:"note,omitempty"`
}

// LagStatus summarizes the lag of many groups.
type LagStatus struct {
	// States is the number of groups in each lag state. A group whose lag is incomplete never counts as keepsUp.
	States map[string]int `json:"states"`
	// Incomplete is the number of groups whose lag is unknown in some partition.
	Incomplete int `json:"incomplete"`
	// Problem explains why the lag of one of those groups is unknown.
	Problem string `json:"problem,omitempty"`
	// Worst lists up to 10 groups that are not keeping up, have lost messages, or are ahead of the log.
	Worst []LaggingGroup `json:"worst"`
}

// LaggingGroup is a group with its lag.
type LaggingGroup struct {
	// Group is the group ID.
	Group string `json:"group"`
	GroupLag
}
