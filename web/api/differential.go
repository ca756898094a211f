package api

import "slices"

// Differential is the result of testing the candidate causes of a finding against the evidence.
type Differential struct {
	// Symptom is "stalled", "slow", "cannotJoin", "rebalancing", "repeating" or "skipping".
	Symptom string `json:"symptom"`
	// Cause identifies the cause that the finding leads with, or is null if the cause is unknown.
	Cause *string `json:"cause"`
	// Proven is true if that cause is certain rather than likely.
	Proven bool `json:"proven,omitempty"`
	// Suspects identifies up to three causes that the evidence cannot tell apart, most probable first. It is present only if
	// the cause is unknown.
	Suspects []string `json:"suspects,omitempty"`
	// SharedID is present if that cause can affect other groups too. Findings with the same value have the same cause. The
	// value is opaque.
	SharedID string `json:"sharedId,omitempty"`
	// Candidates lists the supported causes, then the undecided ones, then those that are ruled out. Within a
	// verdict, the most probable cause is first. A list of groups includes it only on request.
	Candidates []Candidate `json:"candidates,omitempty"`
}

// Candidate is one possible cause of a finding.
type Candidate struct {
	// Cause identifies the cause, such as "accessRevoked". Later releases may add causes.
	Cause string `json:"cause"`
	// Title is a noun phrase for the cause. Its wording may change.
	Title string `json:"title"`
	// Verdict is "supported", "cannotTell" or "ruledOut". A cause is ruled out only by a fact that it requires.
	Verdict string `json:"verdict"`
	// Evidence gives the reason for the verdict. Its wording may change.
	Evidence string `json:"evidence"`
	// Confirm is the quickest way to confirm a cause that is not ruled out. Its wording may change.
	Confirm string `json:"confirm,omitempty"`
}

// SharedCause returns [Differential.SharedID], or "" if the finding has no differential.
func (f *Finding) SharedCause() string {
	if f.Differential == nil {
		return ""
	}
	return f.Differential.SharedID
}

// Supports reports whether a cause is among the supported causes of the finding.
func (f *Finding) Supports(cause string) bool {
	d := f.Differential
	isSupported := func(c Candidate) bool { return c.Cause == cause && c.Verdict == "supported" }
	return d != nil && (d.Cause != nil && *d.Cause == cause || slices.ContainsFunc(d.Candidates, isSupported))
}
