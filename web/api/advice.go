package api

// GroupAdvice lists the configuration changes that would reduce a group's rebalances.
type GroupAdvice struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Rebalances is the number of rebalances that were analyzed.
	Rebalances int `json:"rebalances"`
	// Remedies lists the suggested changes, highest cost first.
	Remedies []Remedy `json:"remedies"`
	// ReadAt is the position in both logs that the entry reflects.
	ReadAt ReadAt `json:"readAt"`
	// Polled is true if the group is polled. Most remedies depend on pauses and timeouts, which polling does not show.
	Polled bool `json:"polled,omitempty"`
}

// Remedy is a setting that would have avoided rebalances, or made them cheaper.
type Remedy struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Kind identifies the problem: restarts, slowMembers, lateStaticMembers, changingInstanceIds, deadMembers,
	// eagerAssignor, racks or connectDelay.
	Kind string `json:"kind"`
	// Setting is the Kafka setting to change.
	Setting string `json:"setting"`
	// Evidence describes what the records show.
	Evidence string `json:"evidence"`
	// Confidence is certain if the records prove the problem, and likely otherwise.
	Confidence string `json:"confidence"`
	// Do describes the change to make. The advise command labels it "fix".
	Do string `json:"do"`
	// Price describes the drawback of the change. The advise command labels it "trade-off".
	Price string `json:"price"`
	// Cost sums the pauses that the remedy addresses.
	Cost Unread `json:"cost"`
	// Epochs identifies the rebalances that the remedy addresses.
	Epochs []int32 `json:"epochs"`
	// LastAt is when the last of those rebalances started.
	LastAt Time `json:"lastAt"`
}
