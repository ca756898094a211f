package api

// LagHistory is the response of /v1/lag.
type LagHistory struct {
	// Spans lists the spans that overlap the period, oldest first. The lag is not known between spans that are not adjacent.
	Spans []LagSpan `json:"spans"`
	// Detail is present on request, if an instance is tracking the group. It does not depend on the period.
	Detail *LagDetail `json:"detail,omitempty"`
}

// LagSpan is an upper bound on a group's measured total lag during a period. It is the peak, unless the period is the remainder of
// a longer span.
type LagSpan struct {
	// From is the start of the period.
	From Time `json:"from"`
	// Until is its end.
	Until Time `json:"until"`
	// Messages is the lag in messages.
	Messages int64 `json:"messages"`
	// AgeMs is the estimated age of the oldest waiting message, rounded to seconds.
	AgeMs int64 `json:"ageMs"`
}
