package api

// Rebalancing is the state of a classic group's rebalance in progress. It comes from the coordinator, because the log
// does not record it.
type Rebalancing struct {
	// Since is when a poll of the coordinator first saw the rebalance, which began up to 2 s earlier unless
	// [Rebalancing.SinceIsBound] is true.
	Since Time `json:"since"`
	// SinceIsBound is true if the rebalance may have begun at any earlier time, because its start was not observed.
	SinceIsBound bool `json:"sinceIsBound,omitempty"`
	// Joining lists the members that are not in the last generation.
	Joining []Client `json:"joining"`
	// WaitedFor lists the members of the last generation that the coordinator still has. The coordinator does not
	// report which of them have already rejoined.
	WaitedFor []Client `json:"waitedFor"`
}

// Client identifies a member in terms that an operator recognizes.
type Client struct {
	// MemberID is the member ID.
	MemberID string `json:"memberId"`
	// InstanceID is the group.instance.id of a static member, or null.
	InstanceID *string `json:"instanceId"`
	// ClientID is the member's client.id.
	ClientID string `json:"clientId"`
	// ClientHost is the address that the member connected from, as Kafka records it, such as /10.2.3.4.
	ClientHost string `json:"clientHost"`
	// RebalanceTimeoutMs is how long the member may take to rejoin. Clients that have max.poll.interval.ms send that
	// value.
	RebalanceTimeoutMs int32 `json:"rebalanceTimeoutMs,omitempty"`
}
