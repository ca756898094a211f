package api

// Unread sums the periods during which partitions were not consumed, or tasks were not run.
type Unread struct {
	// Partitions is the number of distinct partitions that were paused.
	Partitions int `json:"partitions"`
	// Tasks is true if the counts refer to tasks instead of partitions.
	Tasks bool `json:"tasks,omitempty"`
	// LongestMs is the largest total pause of any one partition.
	LongestMs int64 `json:"longestMs"`
	// AtMostMs is the upper bound of [Unread.LongestMs], which assumes that every pause began as early as possible.
	AtMostMs int64 `json:"atMostMs"`
	// TotalMs is the sum of the pauses of all partitions.
	TotalMs int64 `json:"totalMs"`
}

// Cost summarizes the consumption pauses that ended during a rebalance, or during an Episode of related rebalances, and
// the messages that were read again or skipped afterward.
type Cost struct {
	Unread
	// Assigned is the number of partitions assigned to the group.
	Assigned int `json:"assigned"`
	// BeganEarlier is true if the longest pause began with a member's departure in an earlier rebalance.
	BeganEarlier bool `json:"beganEarlier,omitempty"`
	// Recovery describes the effect on consumer lag. It is absent if no messages were produced during the pauses, or if
	// no instance observed them. A change to it sends no event.
	Recovery *Recovery `json:"recovery,omitempty"`
	// RereadMessages is a lower bound on the messages that had to be read again, because offsets were rewound within a
	// minute after the rebalance. It is absent unless a later commit confirmed a member's rewind, or the rewind
	// happened in an empty group, and the offset event is still retained. A change to it sends no event.
	RereadMessages int64 `json:"rereadMessages,omitempty"`
	// SkippedMessages is the number of messages that were probably skipped, because offsets jumped forward within a
	// minute after the rebalance left the group empty. It is absent if no retained offset event shows a jump.
	SkippedMessages int64 `json:"skippedMessages,omitempty"`
}

// Recovery describes the effect of pauses on consumer lag.
type Recovery struct {
	// State is the progress of the recovery. The value unwatched means that the group had not caught up when it was
	// last observed.
	State string `json:"state"`
	// Messages estimates the number of messages produced to the partitions while they were paused. It is interpolated
	// between log end offset samples, so it may include part of a burst just before or after a pause.
	Messages int64 `json:"messages"`
	// MinMessages is a lower bound on the messages produced during the pauses. It is absent if the samples prove none.
	MinMessages int64 `json:"minMessages,omitempty"`
	// At is when the group caught up or was last observed. It is null while the group is catching up.
	At *Time `json:"at"`
	// AfterMs is the time from the end of the last pause to [Recovery.At]. It is null while the group is catching up.
	AfterMs *int64 `json:"afterMs"`
}

// Pause is a period during which some partitions were not consumed, or some tasks were not run.
type Pause struct {
	// Partitions lists the paused partitions or tasks.
	Partitions Assignment `json:"partitions"`
	// Reason is why consumption paused:
	//   - revoked: the coordinator had a member revoke the partitions.
	//   - rejoined: a member revoked them to rejoin, as with an eager assignor.
	//   - left, sessionTimeout, pollTimeout: their owner left or timed out.
	Reason string `json:"reason"`
	// MemberID is the member that left or timed out, or null for other reasons.
	MemberID *string `json:"memberId"`
	// From is the most likely start of the pause.
	From Time `json:"from"`
	// Earliest is the earliest possible start of the pause.
	Earliest Time `json:"earliest"`
	// Until is the end of the pause. It is null if the pause did not end in this rebalance, in which case the next
	// rebalance lists it again, unless the partitions have been without a subscriber for more than 2 minutes.
	Until *Time `json:"until"`
}
