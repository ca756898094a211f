package api

import "github.com/kraftside/kraftside/kafka"

// Polled marks something that was found by comparing two polls rather than read from a log. It happened at an unknown
// time within the range, and anything that was undone within the range is missing.
type Polled struct {
	// From is when the earlier poll started.
	From Time `json:"from"`
	// Until is when the later poll ended.
	Until Time `json:"until"`
}

// SortOffset returns a value that orders and identifies an event: its log offset or, if p is not nil, a number above
// every log offset.
func (p *Polled) SortOffset(logged kafka.Offset) kafka.Offset {
	if p == nil {
		return logged
	}
	return kafka.PolledOffset(int64(p.Until))
}
