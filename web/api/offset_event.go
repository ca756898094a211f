package api

// OffsetEventList is the response of /v1/offset-events.
type OffsetEventList struct {
	// OffsetEvents lists the events, newest first.
	OffsetEvents []OffsetEvent `json:"offsetEvents"`
	Completeness
	// Next is the value of the after parameter for the next page. It is opaque, and absent on the last page.
	Next string `json:"next,omitempty"`
}

// OffsetEvent is a rewind, forward jump or removal of a group's committed offsets. It covers all changes of one kind in
// the same epoch, each within five minutes of the previous change.
type OffsetEvent struct {
	// ID identifies the event. It is the partition and offset of its first record in __consumer_offsets, such as 24/31.
	ID string `json:"id"`
	// Group is the group ID. The group may no longer exist.
	Group string `json:"group"`
	// Kind is the type of event:
	//   - rewound: commits were lower than the offsets that they replaced.
	//   - oscillating: one partition was rewound at least three times, as happens when two consumers commit to it.
	//   - skipped: offsets jumped forward while the group had no members, as they do in an offset reset.
	//   - removed: offsets expired or were deleted. Kafka writes the same records for both.
	//   - invalidated: a member committed -1, as KafkaJS does when its offset is out of range.
	Kind string `json:"kind"`
	// Summary describes the event in one sentence.
	Summary string `json:"summary"`
	// Detail describes the first change, and names its record.
	Detail string `json:"detail"`
	// Confidence is certain if the records prove the summary, and likely otherwise.
	Confidence string `json:"confidence"`
	// At is the time of the first change.
	At Time `json:"at"`
	// Until is the time of the latest change.
	Until Time `json:"until"`
	// Epoch is the group's epoch or generation at the time.
	Epoch int32 `json:"epoch"`
	// RebalanceID is the rebalance whose cost includes the event, or null.
	RebalanceID *string `json:"rebalanceId"`
	// Topic is the topic of the first change. Later changes may concern other topics.
	Topic string `json:"topic"`
	// Partition is the partition of the first change.
	Partition int32 `json:"partition"`
	// From is that partition's committed offset before the first change.
	From int64 `json:"from"`
	// To is that partition's committed offset after the first change, or null if it has none.
	To *int64 `json:"to"`
	// Changes is the number of offset changes in all partitions.
	Changes int64 `json:"changes"`
	// Messages is the total distance that the offsets moved. A rewind by a late commit repeats no messages, so see
	// [Cost.RereadMessages] for those. It is null unless the kind is rewound or skipped.
	Messages *int64 `json:"messages"`
	// Polled is present if the event was found by comparing polls. It is the range in which the first change happened.
	Polled *Polled `json:"polled,omitempty"`
}

// These are the possible values of OffsetEvent.Kind.
const (
	OffsetsRewound     = "rewound"
	OffsetsOscillating = "oscillating"
	OffsetsSkipped     = "skipped"
	OffsetsRemoved     = "removed"
	OffsetsInvalidated = "invalidated"
)
