package api

import "github.com/kraftside/kraftside/kafka"

// These are the values of NotCurrent.Log and NotCurrent.State.
const (
	LogMetadata = "metadata"
	LogOffsets  = "offsets"

	StateUnknown  = "unknown"  // the data has not been read yet
	StateOutdated = "outdated" // the data is the last known state
)

// NotCurrent is one reason why a response does not describe the cluster as it is now.
type NotCurrent struct {
	// Reason is what /readyz of the affected instance reports.
	Reason
	// Broker is the local broker of the affected instance, or null if it has none.
	Broker *kafka.NodeID `json:"broker"`
	// Log is the affected log: the metadata log or __consumer_offsets.
	Log string `json:"log"`
	// State is unknown if the data has not been read yet, or outdated if the response shows the last known state.
	State string `json:"state"`
	// Since is when outdated data was last known to be current, or null if that is not known.
	Since *Time `json:"since"`
	// Partitions are the affected partitions of __consumer_offsets. The field is absent if all are affected.
	Partitions []int32 `json:"partitions,omitempty"`
	// OwnProblem is true if the cause is known to be kraftside's credentials, permissions, settings or network. Only /v1/status and
	// /v1/diagnosis set it.
	OwnProblem bool `json:"ownProblem,omitempty"`
}
