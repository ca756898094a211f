package api

// Signal is one measured quantity of a broker or a topic. A higher value is always worse.
type Signal struct {
	// Kind is "responseTime", "localResponseTime", "replicationDelay", "followerLag", "diskLatency", "diskUtilization", "cpuThrottling",
	// "connections", "inboundPackets", "openFiles", "writtenBytes", "writtenBatches", "batchSize", "newProducers" or "batchAge". Later
	// releases may add kinds.
	Kind string `json:"kind"`
	// Title names the signal. Its wording may change.
	Title string `json:"title"`
	// Unit is "seconds", "ratio", "count", "perSecond", "bytes" or "bytesPerSecond".
	Unit string `json:"unit"`
	// Value is the median of the last 45 s. While a delay is abnormal, only its high measurements count.
	Value float64 `json:"value"`
	// Limit is the value at which the broker runs out of the resource. It is absent if none is known.
	Limit float64 `json:"limit,omitempty"`
	// Floor is the value below which the signal is never abnormal.
	Floor float64 `json:"floor"`
	// Usual is the median of the last hour of normal values, or null in the first minutes.
	Usual *float64 `json:"usual"`
	// Others is the median value of the other brokers, or null if none is measured.
	Others *float64 `json:"others"`
	// AbnormalSince is when the value rose far above [Signal.Usual]. It is null unless it still is.
	AbnormalSince *Time `json:"abnormalSince"`
	// AboveOthers is true if the value is far above [Signal.Others].
	AboveOthers bool `json:"aboveOthers"`
	// Source is the client address or the topic that contributes the most, or the log directory with the highest value. It may be absent.
	Source string `json:"source,omitempty"`
	// SourceValue is that source's part of the value.
	SourceValue float64 `json:"sourceValue,omitempty"`
	// History holds up to an hour of values, oldest first.
	History []SignalMinute `json:"history"`
	// OthersHistory holds the other brokers' values in the minutes of [Signal.History] in which any was measured. It is present only on
	// request.
	OthersHistory []SignalRange `json:"othersHistory,omitempty"`
}

// SignalRange is the range of several brokers' means in one minute.
type SignalRange struct {
	// Start is the start of the minute.
	Start Time `json:"start"`
	// Low is the lowest mean.
	Low float64 `json:"low"`
	// High is the highest mean.
	High float64 `json:"high"`
}

// SignalMinute is the mean of a signal in one minute.
type SignalMinute struct {
	// Start is the start of the minute.
	Start Time `json:"start"`
	// Mean is the mean of its measurements.
	Mean float64 `json:"mean"`
}
