package api

// LogLine stands for the entries of one or more logs that differ only in their values, and that differ from what is normal there. It is an
// observation, and no cause.
type LogLine struct {
	// Sources names the first of the brokers, files or pods that have the entries.
	Sources []string `json:"sources"`
	// Leader is the broker that a follower's entries are about.
	Leader *int32 `json:"leader,omitempty"`
	// Novelty is "new", "surged", or "unknown" if the logs begin too late to tell. Later releases may add values.
	Novelty string `json:"novelty"`
	// Level is "error" or "warning". It is absent for other entries.
	Level string `json:"level,omitempty"`
	// Count is the number of entries. If they have surged, it omits the earlier ones.
	Count int64 `json:"count"`
	// Since is the time of the first entry that Count includes. It is absent if the log has no timestamps.
	Since Time `json:"since,omitzero"`
	// Last is the time of the latest entry.
	Last Time `json:"last,omitzero"`
	// Recurs is true if the entries continue.
	Recurs bool `json:"recurs,omitempty"`
	// Leads is true if the line is strong enough evidence for the short answer. Only the first of a list can be.
	Leads bool `json:"leads,omitempty"`
	// Logger is the name of the logger, if the layout has it.
	Logger string `json:"logger,omitempty"`
	// Exception is the class of the innermost exception.
	Exception string `json:"exception,omitempty"`
	// UntrustedText holds the latest entry's message and its innermost exception, masked and shortened. Any Kafka client can forge them.
	UntrustedText []string `json:"untrustedText,omitempty"`
}
