package api

// OpenRebalance summarizes a rebalance in progress.
type OpenRebalance struct {
	// ID is the rebalance ID.
	ID string `json:"id"`
	// Group is the group ID.
	Group string `json:"group"`
	// Type is the group type.
	Type string `json:"type"`
	// Epoch is the group epoch that the rebalance started, or the generation of a classic group.
	Epoch int32 `json:"epoch"`
	// StartedAt is when the rebalance started.
	StartedAt Time `json:"startedAt"`
	// Cause is the summary of the primary cause, or null until it is known.
	Cause *string `json:"cause"`
	// Members is the number of members that must reach their target assignment.
	Members int `json:"members"`
	// Done is the number of members that have reached it.
	Done int `json:"done"`
	// WaitedFor lists the members that block other members or, if there are none, the members that have not reached the
	// epoch yet. It is empty until there is a target assignment.
	WaitedFor []WaitedFor `json:"waitedFor"`
}

// WaitedFor is a member that keeps a rebalance from completing.
type WaitedFor struct {
	// MemberID is the member ID.
	MemberID string `json:"memberId"`
	// ClientHost is the address that the member connected from, as Kafka records it, such as /10.2.3.4.
	ClientHost string `json:"clientHost"`
	// Partitions lists the partitions that the member has yet to revoke. It is null if no other member is waiting for
	// this member.
	Partitions *Assignment `json:"partitions"`
}
