package api

// GroupTopicHash is one topic's contribution to a group's hash.
type GroupTopicHash struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Stored is the hash that the coordinator used. It is null if the verdict is unknown or drift, or if the topic did
	// not exist then.
	Stored *Hash `json:"stored"`
	// Computed is the hash of the topic in the image, or null if the topic does not exist.
	Computed *Hash `json:"computed"`
	// KIP is the hash as the text of KIP-1101 specifies it, which no coordinator computes.
	KIP *Hash `json:"kip"`
}
