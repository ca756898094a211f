package api

import "github.com/kraftside/kraftside/internal/kafka"

// Timeline is the answer of /v1/timeline: all that happened in a period, in short.
type Timeline struct {
	Since Time `json:"since"`
	Until Time `json:"until"`
	// Now is the clock of the sidecar that was asked, and FirstAt the time of the oldest change or whole
	// rebalance that a sidecar has, or of an earlier count of the period.
	Now     Time  `json:"now"`
	FirstAt *Time `json:"firstAt"`
	// Changes are those of the period, and earlier ones that set off a rebalance in it, oldest first.
	Changes []TimelineChange `json:"changes"`
	// Lanes are the groups that rebalanced, the worst first.
	Lanes []Lane `json:"lanes"`
	// MoreChanges and MoreLanes are about how many did not fit.
	MoreChanges int `json:"moreChanges,omitempty"`
	MoreLanes   int `json:"moreLanes,omitempty"`
	// CountedSince is there if counts before it were not read: there are too many, or a store does not work.
	CountedSince *Time `json:"countedSince,omitempty"`
	Completeness
}

// TimelineChange is a Change by the first two things that it changed.
type TimelineChange struct {
	ChangeID
	Kind        string `json:"kind"`
	Summary     string `json:"summary"`
	MoreChanges int    `json:"moreChanges,omitempty"`
}

// Lane is the rebalances of a group in a period.
type Lane struct {
	Group string `json:"group"`
	// Total and UnreadMs are sums over both lists, which have the oldest first.
	Total      int             `json:"total"`
	UnreadMs   int64           `json:"unreadMs"`
	Rebalances []LaneRebalance `json:"rebalances"`
	Counts     []LaneCount     `json:"counts"`
}

// LaneRebalance is a Rebalance in short.
type LaneRebalance struct {
	ID    string `json:"id"`
	Epoch int32  `json:"epoch"`
	// From is when it began, as far as that is known. Until is when it was completed or superseded, and null
	// while it is open.
	From  Time  `json:"from"`
	Until *Time `json:"until"`
	// Cause is the kind of the deciding one, and UnreadMs the LongestMs of its cost.
	Cause    string `json:"cause"`
	UnreadMs int64  `json:"unreadMs"`
	// SetOffBy are the changes that were its causes or triggers.
	SetOffBy []ChangeID `json:"setOffBy,omitempty"`
}

// ChangeID tells a change from all others, also from those of a metadata log that was replaced.
type ChangeID struct {
	Offset    kafka.Offset `json:"offset"`
	Timestamp Time         `json:"timestamp"`
}

// LaneCount is rebalances with one kind of cause that are not kept whole.
type LaneCount struct {
	From       Time   `json:"from"`
	Until      Time   `json:"until"`
	Cause      string `json:"cause"`
	Rebalances int    `json:"rebalances"`
	UnreadMs   int64  `json:"unreadMs"`
}
