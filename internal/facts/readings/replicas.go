package readings

// Replicas describes a broker's replicas that are outside their ISRs. Lagging covers the established replicas, and Adding those that a
// reassignment is adding. Each is nil if the broker has no such replica, or if their offsets could not be read.
type Replicas struct {
	At      int64       `json:"at"`
	Lagging *ReplicaLag `json:"lagging,omitempty"`
	Adding  *ReplicaLag `json:"adding,omitempty"`
}

// ReplicaLag is the distance between some replicas and their leaders, in offsets.
type ReplicaLag struct {
	// Lag is the sum over the measured replicas. IsPartial is set if there are further replicas.
	Lag       int64 `json:"lag"`
	IsPartial bool  `json:"isPartial,omitempty"`
	// In the last Span milliseconds, the replicas advanced by Copied offsets, and their leaders by Written. Span is 0 at the first reading.
	Span    int64 `json:"span"`
	Copied  int64 `json:"copied"`
	Written int64 `json:"written"`
	// Needs is how many milliseconds the slowest replica needs to catch up at its rate in that span. It is 0 if a replica has not gained.
	Needs int64 `json:"needs,omitempty"`
}

// TrendSpan is the ReplicaLag.Span, in milliseconds, of replicas that have been measured for long enough. A throttled follower fetches
// in bursts, about once per quota window of 11 s, so a trend needs many of those.
const TrendSpan = 5 * 60_000
