package api

// GroupPoll describes the last poll of a group, for an instance that polls the coordinators instead of reading
// __consumer_offsets, or because the group has a record from a newer Kafka version.
type GroupPoll struct {
	// From is when the last complete poll started, or null if there has been none since the instance started.
	From *Time `json:"from"`
	// Until is when that poll ended, or null.
	Until *Time `json:"until"`
	// MembersProblem is why the group could not be described. Its state is then Unknown, and its members are either the
	// last known members or empty.
	MembersProblem string `json:"membersProblem,omitempty"`
	// OffsetsProblem is why the group's committed offsets could not be fetched.
	OffsetsProblem string `json:"offsetsProblem,omitempty"`
}
