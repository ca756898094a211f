package api

// Gap is a range of a group's epochs that no instance observed, usually because compaction removed their records first.
type Gap struct {
	// Group is the group ID.
	Group string `json:"group,omitempty"`
	// Type is the group type.
	Type string `json:"type"`
	// FromEpoch is the first epoch that was not observed.
	FromEpoch int32 `json:"fromEpoch"`
	// ToEpoch is the last epoch that was not observed.
	ToEpoch int32 `json:"toEpoch"`
}
