package api

// DeletedTopic describes the groups that use a topic that a plan deletes.
type DeletedTopic struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Groups lists up to 50 groups that subscribe to the topic or may have offsets in it, with the most unconsumed messages
	// first. Groups that are known to have none come last.
	Groups []UnconsumedMessages `json:"groups"`
	// Truncated is true if there are more groups.
	Truncated bool `json:"truncated,omitempty"`
	// Problem explains why groups may be missing, for a reason that the response's completeness does not cover.
	Problem string `json:"problem,omitempty"`
}

// UnconsumedMessages is the number of messages in a topic that a group has not committed.
type UnconsumedMessages struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Subscribes is false if no member subscribes to the topic. The consumers may be stopped, or assign partitions manually.
	Subscribes bool `json:"subscribes"`
	// Messages is the number of messages, or null if it is unknown.
	Messages *int64 `json:"messages"`
	// Problem explains why [UnconsumedMessages.Messages] is unknown or only a lower bound.
	Problem string `json:"problem,omitempty"`
}
