package api

// RebalanceAnswer is the short form of a group's last episode of rebalances. Its wording may change.
type RebalanceAnswer struct {
	// At is when the last rebalance started.
	At Time `json:"at"`
	// When gives the time and the epochs or generations.
	When string `json:"when"`
	// Why gives the cause.
	Why string `json:"why"`
	// Trigger is the later event that made the coordinator notice the cause.
	Trigger string `json:"trigger,omitempty"`
	// Cost says what moved or paused.
	Cost string `json:"cost,omitempty"`
	// Advice says how to avoid the cost.
	Advice string `json:"advice,omitempty"`
}
