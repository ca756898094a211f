package api

import "slices"

// Episode is a sequence of related rebalances of one group. Examples are a deployment, three or more members joining or
// leaving at most 2 minutes apart, and the two steps in which a classic group with cooperative rebalancing moves a
// partition.
type Episode struct {
	// StartedAt is when the first step started.
	StartedAt Time `json:"startedAt"`
	// CompletedAt is when the last step completed. It is null if that step is in progress or another will follow.
	CompletedAt *Time `json:"completedAt"`
	// DurationMs is the duration of all steps, or null if it is not known yet.
	DurationMs *int64 `json:"durationMs"`
	// DurationPartial is true if [Episode.DurationMs] is only a lower bound, because the start was not observed.
	DurationPartial bool `json:"durationPartial,omitempty"`
	// Moved is the number of partition moves in all steps.
	Moved int `json:"moved"`
	// Why briefly names who or what caused the episode. It is null if that is unknown.
	Why *string `json:"why"`
	// Confidence is the confidence in [Episode.Why], or null.
	Confidence *string `json:"confidence"`
	// Advice suggests how to reduce the cost next time.
	Advice *string `json:"advice,omitempty"`
	// Restarted is the number of members that left and came back, except for stream threads that their process replaced.
	// [Episode.Replaced] and [Episode.MayHaveRun] say whether they really restarted.
	Restarted int `json:"restarted"`
	// Replaced is the part of [Episode.Restarted] whose place a member at another address took.
	Replaced int `json:"replaced,omitempty"`
	// Joined is the number of new members.
	Joined int `json:"joined"`
	// Left is the number of members that left and did not return.
	Left int `json:"left"`
	// MayHaveRun is true if the restarted members may in fact have kept running, in which case [Episode.Why] gives the
	// alternative explanation.
	MayHaveRun bool `json:"mayHaveRun,omitempty"`
	// IdleMs is how long the group had no members.
	IdleMs int64 `json:"idleMs"`
	// Cost covers all steps. It is omitted if the records do not determine it.
	Cost *Cost `json:"cost,omitempty"`
	// ProtocolType is the protocol type of the episode's rebalances.
	ProtocolType string `json:"protocolType,omitempty"`
	// Steps lists the episode's rebalances, oldest first.
	Steps []Step `json:"steps"`
	// Polled is present if the steps were found by polling. Restarts, durations and idle time are then not determined.
	Polled *Polled `json:"polled,omitempty"`
}

// Step summarizes one rebalance in an episode.
type Step struct {
	// ID is the rebalance ID.
	ID string `json:"id"`
	// Epoch is the group epoch that the rebalance started, or the generation of a classic group.
	Epoch int32 `json:"epoch"`
	// StartedAt is when the rebalance started.
	StartedAt Time `json:"startedAt"`
	// Continues is true if this step is a continuation of the previous one.
	Continues bool `json:"continues,omitempty"`
	// Cause is the summary of the primary cause, or null until it is known.
	Cause *string `json:"cause"`
	// Confidence is the confidence in the primary cause, or null until the cause is known.
	Confidence *string `json:"confidence"`
}

// Has reports whether the rebalance with the given ID is part of the episode.
func (e *Episode) Has(id string) bool {
	return slices.ContainsFunc(e.Steps, func(s Step) bool { return s.ID == id })
}
