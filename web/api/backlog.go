package api

// PlanBacklogs holds one instance's measurements for a plan that shortens a retention or resets offsets.
type PlanBacklogs struct {
	// Backlogs lists up to 1,000 pairs of a group and a topic, with the most unconsumed messages first.
	Backlogs []Backlog `json:"backlogs"`
	// Truncated is true if there are more.
	Truncated bool `json:"truncated,omitempty"`
	// Sizes holds the sizes of the topics whose retention.bytes the plan lowers, on the instance's leaders.
	Sizes LeaderSizes `json:"sizes,omitempty"`
}

// Backlog describes what a group has yet to consume in a topic.
type Backlog struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	UnconsumedMessages
	// Members is the number of the group's members.
	Members int `json:"members"`
	// IsAdvancing is true if the group has members, and keeps up or catches up in every partition.
	IsAdvancing bool `json:"isAdvancing"`
	// AgeMs is the likely age of the oldest unconsumed message, by its timestamp.
	AgeMs int64 `json:"ageMs"`
	// MaxAgeMs is the upper bound of that age, or -1 if there is none.
	MaxAgeMs int64 `json:"maxAgeMs"`
	// PauseMs is the longest time for which the group has recently left messages waiting.
	PauseMs int64 `json:"pauseMs"`
	// MostMessages is the highest lag of one partition.
	MostMessages int64 `json:"mostMessages"`
	// LagShare is the highest ratio of a partition's lag to the offsets in its log.
	LagShare float64 `json:"lagShare"`
	// WriteShare is the same for the messages that a partition receives per second.
	WriteShare float64 `json:"writeShare"`
	// LogMessages is the number of offsets in the measured partitions.
	LogMessages int64 `json:"logMessages"`
	// Reset is present if the entry is about an offset reset.
	Reset *ResetEffect `json:"reset,omitempty"`
}

// ResetEffect describes how far an offset reset moves a group in a topic.
type ResetEffect struct {
	// Skipped is the number of unconsumed messages that it skips.
	Skipped int64 `json:"skipped"`
	// Repeated is the number of messages that the group consumes again.
	Repeated int64 `json:"repeated"`
	// IsBound is true if both are upper bounds.
	IsBound bool `json:"isBound,omitempty"`
}
