package api

// Baseline is what kraftside has learned to be normal for a group. Findings judge the group against it.
type Baseline struct {
	// Since is the time of the group's earliest known activity. The group may be older.
	Since Time `json:"since"`
	// Pattern says when the group runs. Later releases may add patterns.
	//   - continuous: all the time.
	//   - scheduled: at a regular period.
	//   - onDemand: at irregular times, after messages have arrived.
	//   - unknown: it has not shown a habit yet.
	Pattern string `json:"pattern"`
	// PeriodMs is the time between the starts of a scheduled group's runs.
	PeriodMs int64 `json:"periodMs,omitempty"`
	// WaitMs is how long messages usually wait for a scheduled or on-demand group to start.
	WaitMs int64 `json:"waitMs,omitempty"`
	// Members is the usual number of members while the group runs. It is absent if the group never had any.
	Members int32 `json:"members,omitempty"`
	// TimeLagMs is the highest usual time lag at a commit: a constant lag, or a daily peak. It is absent if it is unknown.
	TimeLagMs *int64 `json:"timeLagMs,omitempty"`
	// Topics lists the topics whose commit interval is known, sorted by name.
	Topics []TopicBaseline `json:"topics"`
}

// TopicBaseline is what is normal for one of a group's topics.
type TopicBaseline struct {
	// Topic is the topic name. It is empty for an entry that covers all topics beyond the first eight.
	Topic string `json:"topic"`
	// CommitIntervalMs is the usual time between two commits of a partition while messages are waiting. Intervals shorter
	// than lag.interval are overestimated.
	CommitIntervalMs int64 `json:"commitIntervalMs"`
}
