package api

// Comparison holds the facts about a stall or a crash loop that are true whatever its cause. A sentence is absent if its fact is
// unknown, and its wording may change.
type Comparison struct {
	// Scope says which partitions stopped, whether together, and what they share that the advancing partitions lack.
	Scope string `json:"scope,omitempty"`
	// Change says whether the members were replaced when the partitions stopped.
	Change string `json:"change,omitempty"`
	// Outcome summarizes the attempts since then.
	Outcome string `json:"outcome,omitempty"`
	// Attempts lists up to 10 owners of the stalled partitions, oldest first.
	Attempts []Attempt `json:"attempts,omitempty"`
	// OmittedAttempts counts the attempts that the list lacks after its first entry.
	OmittedAttempts int `json:"omittedAttempts,omitempty"`
}

// Attempt is a period in which one member owned a stalled partition.
type Attempt struct {
	// MemberID is the member's ID.
	MemberID string `json:"memberId"`
	// InstanceID is its group.instance.id. It is absent unless the member is static.
	InstanceID string `json:"instanceId,omitempty"`
	// ClientID is its client.id.
	ClientID string `json:"clientId"`
	// Host is the address from which it connected.
	Host string `json:"host"`
	// From is when the member was assigned the partition, or null if that is unknown.
	From *Time `json:"from"`
	// Until is when the member was removed from the group, or null if it is still a member. A process that is killed is
	// removed one session timeout later.
	Until *Time `json:"until"`
	// Incumbent is true if the member already owned the partition when it stopped.
	Incumbent bool `json:"incumbent,omitempty"`
	// AdvancedElsewhere says whether the member committed a new offset in another partition during the stall: "yes", "no"
	// or "unknown".
	AdvancedElsewhere string `json:"advancedElsewhere"`
}
