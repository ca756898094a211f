package readings

// NewProducers describes the end of one partition's log during a storm of producer IDs.
type NewProducers struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// Batches is the number of record batches that were read. Count is the number of producers that wrote their first batch among
	// those, with an ID that was allocated during the storm.
	Batches int `json:"batches"`
	Count   int `json:"count"`
	// Span is the time between the first batches of those producers, in milliseconds, according to their own clocks.
	Span int64 `json:"span"`
}

// Rate returns the approximate number of new producers per second.
func (p *NewProducers) Rate() float64 { return float64(p.Count) * 1000 / float64(max(p.Span, 1)) }
