package api

// Cohort describes groups whose problems began together. At least 50 such groups are reported as one problem, for which one of them
// serves as the example.
type Cohort struct {
	// From is when the first of the problems began.
	From Time `json:"from"`
	// Until is when the last of the problems began.
	Until Time `json:"until"`
	// IsBound is true if some of the problems may have begun earlier.
	IsBound bool `json:"isBound,omitempty"`
	// Groups is the number of groups that are known to belong to it, including the example.
	Groups int `json:"groups"`
	// Critical is the number of those groups whose problem is critical.
	Critical int `json:"critical,omitempty"`
	// Stalled is the number of those groups that have stopped in at least one partition.
	Stalled int `json:"stalled,omitempty"`
	// Summary says how many groups have a problem, as a sentence.
	Summary string `json:"summary,omitempty"`
}
