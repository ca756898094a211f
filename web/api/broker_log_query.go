package api

// BrokerLogQuery selects the events of a broker's application log that concern one group.
type BrokerLogQuery struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Topics selects the denials of these topics, and the failed fetches of their partitions.
	Topics []string `json:"topics,omitempty"`
	// OffsetsPartition selects the failed loads and writes of this partition of __consumer_offsets.
	OffsetsPartition *int32 `json:"offsetsPartition,omitempty"`
	// Hosts selects the failed authentications from these IP addresses.
	Hosts []string `json:"hosts,omitempty"`
}
