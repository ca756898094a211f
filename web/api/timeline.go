package api

import "github.com/kraftside/kraftside/kafka"

// Timeline is the response of /v1/timeline: a summary of everything that happened in a period.
type Timeline struct {
	// Since is the start of the period.
	Since Time `json:"since"`
	// Until is the end of the period.
	Until Time `json:"until"`
	// Now is the queried instance's current time.
	Now Time `json:"now"`
	// FirstAt is the time of the oldest change or fully retained rebalance on any instance, or of an earlier count
	// within the period. It is null if there is none.
	FirstAt *Time `json:"firstAt"`
	// Changes lists the changes in the period and the earlier changes that triggered a rebalance in it, oldest first.
	Changes []TimelineChange `json:"changes"`
	// Lanes lists the groups that rebalanced: groups with an open rebalance first, then by pause duration and by number
	// of rebalances.
	Lanes []Lane `json:"lanes"`
	// OffsetEvents lists the rewinds, skips and removals of committed offsets in the period, newest first. Their groups
	// need not have a lane.
	OffsetEvents []OffsetEvent `json:"offsetEvents,omitempty"`
	// MoreOffsetEvents is the approximate number of older offset events omitted because of the size limit.
	MoreOffsetEvents int `json:"moreOffsetEvents,omitempty"`
	// MoreChanges is the approximate number of changes omitted because of the size limit.
	MoreChanges int `json:"moreChanges,omitempty"`
	// MoreLanes is the approximate number of lanes omitted because of the size limit.
	MoreLanes int `json:"moreLanes,omitempty"`
	// CountedSince is set if earlier counts were not read, because the period has more than 500,000 or a store has
	// failed.
	CountedSince *Time `json:"countedSince,omitempty"`
	// Incidents lists the incidents that overlap the period, critical ones first and then newest first.
	Incidents []Incident `json:"incidents,omitempty"`
	// MoreIncidents is a lower bound on the number of incidents that did not fit.
	MoreIncidents int `json:"moreIncidents,omitempty"`
	// Outages lists the latest 500 broker outages that overlap the period, oldest first.
	Outages []BrokerOutage `json:"outages,omitempty"`
	Completeness
}

// BrokerOutage is a period in which a broker was fenced.
type BrokerOutage struct {
	// Broker is the broker ID.
	Broker kafka.NodeID `json:"broker"`
	// From is the timestamp of the change that fenced the broker.
	From Time `json:"from"`
	// Until is when the broker was unfenced or unregistered. It is null while the broker is down.
	Until *Time `json:"until"`
}

// TimelineChange summarizes a Change by its first two differences.
type TimelineChange struct {
	ChangeID
	// Kind is the kind of the change's first difference.
	Kind string `json:"kind"`
	// Summary describes the change's first two differences.
	Summary string `json:"summary"`
	// MoreChanges is the number of other differences.
	MoreChanges int `json:"moreChanges,omitempty"`
}

// Lane holds one group's rebalances in a period.
type Lane struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Total is the number of rebalances in [Lane.Rebalances] and [Lane.Counts].
	Total int `json:"total"`
	// UnreadMs is the sum of the pauses in [Lane.Rebalances] and [Lane.Counts].
	UnreadMs int64 `json:"unreadMs"`
	// Rebalances lists the rebalances that are retained individually, oldest first.
	Rebalances []LaneRebalance `json:"rebalances"`
	// Counts aggregates the other rebalances by minute, oldest first, or by longer intervals if there would be more
	// than 30,000 counts. Counts require a working store. They are kept for 7 days, or for history.max-age if that is
	// shorter, in at most about a quarter of store.max-bytes.
	Counts []LaneCount `json:"counts"`
}

// LaneRebalance summarizes a Rebalance.
type LaneRebalance struct {
	// ID is the rebalance ID.
	ID string `json:"id"`
	// Epoch is the group epoch that the rebalance started, or the generation of a classic group.
	Epoch int32 `json:"epoch"`
	// From is the best known start time.
	From Time `json:"from"`
	// Until is when the rebalance completed or was superseded, or null while it is open.
	Until *Time `json:"until"`
	// Cause is the kind of the primary cause.
	Cause string `json:"cause"`
	// UnreadMs is the [Unread.LongestMs] of the rebalance's cost.
	UnreadMs int64 `json:"unreadMs"`
	// SetOffBy lists the changes that caused or triggered the rebalance.
	SetOffBy []ChangeID `json:"setOffBy,omitempty"`
}

// ChangeID uniquely identifies a change, even across a replacement of the metadata log.
type ChangeID struct {
	// Offset is the offset of the change's last record, or -1 for a polled change.
	Offset kafka.Offset `json:"offset"`
	// Timestamp is when the records were written.
	Timestamp Time `json:"timestamp"`
}

// LaneCount aggregates a group's rebalances that have the same kind of cause in one time interval. It covers rebalances
// that are not retained individually.
type LaneCount struct {
	// From is the start of the interval.
	From Time `json:"from"`
	// Until is the end of the interval.
	Until Time `json:"until"`
	// Cause is the kind of the primary cause.
	Cause string `json:"cause"`
	// Rebalances is the number of rebalances.
	Rebalances int `json:"rebalances"`
	// UnreadMs is the sum of their longest pauses.
	UnreadMs int64 `json:"unreadMs"`
}
