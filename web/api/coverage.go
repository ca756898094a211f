package api

// Coverage is the response of /v1/coverage: how far back the history is complete. Earlier events may be missing,
// because they predate the instances or are no longer retained. A null time means that nothing is missing.
type Coverage struct {
	// ChangesSince is the time since which all metadata changes are known.
	ChangesSince *Time `json:"changesSince"`
	// RebalancesSince is the time since which all rebalances are known. It is the latest time in
	// [Coverage.Partitions].
	RebalancesSince *Time `json:"rebalancesSince"`
	// WatchedSince is the time since which any responding instance has kept its store. Earlier incidents are missing, unless the logs
	// show them or a peer has passed them on. It is omitted if it is unknown.
	WatchedSince *Time `json:"watchedSince,omitempty"`
	// Partitions lists the partitions of __consumer_offsets in ascending order. If a group was requested, it
	// lists only that group's partition.
	Partitions []PartitionCoverage `json:"partitions"`
}

// PartitionCoverage says how far back the rebalances in one partition of __consumer_offsets are complete.
type PartitionCoverage struct {
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Since is the time since which all rebalances are known, or null if none is missing. It is the current time if no
	// responding instance has read the partition.
	Since *Time `json:"since"`
}
