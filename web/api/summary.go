package api

import "github.com/kraftside/kraftside/kafka"

// Summary is a group without its members, compact enough for lists of thousands of groups.
type Summary struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Labels is the same as [Group.Labels].
	Labels map[string]string `json:"labels,omitempty"`
	// Ignored is the same as [Group.Ignored].
	Ignored bool `json:"ignored,omitempty"`
	// Type is the group type.
	Type string `json:"type"`
	// ProtocolType is the protocol type of a classic group.
	ProtocolType string `json:"protocolType,omitempty"`
	// Assignor is the name of the group's assignor, or null if it is unknown.
	Assignor *string `json:"assignor"`
	// State is the group state, under Kafka's name.
	State string `json:"state"`
	// Members is the number of members.
	Members int `json:"members"`
	// Coordinator is the group's coordinator, or null if there is no known coordinator.
	Coordinator *kafka.NodeID `json:"coordinator"`
	// Verdict is the same as [MetadataHash.Verdict].
	Verdict string `json:"verdict"`
	// OutdatedTopics is the same as [Group.OutdatedTopics].
	OutdatedTopics []string `json:"outdatedTopics,omitempty"`
	// Health is critical or warning if the group has a problem, and unknown if some checks could not run. Otherwise it is
	// healthy, or info if something about the group needs a remark. A group that a rule ignores is healthy or ignored.
	Health string `json:"health,omitempty"`
	// Keywords lists the topics that the group subscribes to or has offsets in, and the members' client IDs, instance IDs and hosts. It is
	// present only on request.
	Keywords []string `json:"keywords,omitempty"`
	// Trend holds the peak lag in messages per minute, oldest first, for up to 15 minutes. -1 is unknown. It is present only on request.
	Trend []int64 `json:"trend,omitempty"`
	// Problem is the group's most severe finding. It is absent if the group has no critical finding or warning.
	Problem *Finding `json:"problem,omitempty"`
	// FindingKinds lists the kind of each of the group's findings, most severe first. It is absent if there are none.
	FindingKinds []string `json:"findingKinds,omitempty"`
	// Lag is the group's total consumer lag. It is absent if the group has no committed offsets, or if the instance does
	// not report lag.
	Lag *GroupLag `json:"lag,omitempty"`
	// TopicLags is the group's consumer lag by topic.
	TopicLags map[string]Lag `json:"topicLags,omitempty"`
	// UsesTopic is as in [Group].
	UsesTopic string `json:"usesTopic,omitempty"`
	// ReadAt is the position in both logs that the entry reflects.
	ReadAt ReadAt `json:"readAt"`
	// Polled is the same as [Group.Polled].
	Polled *GroupPoll `json:"polled,omitempty"`
}
