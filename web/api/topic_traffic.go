package api

// TopicTraffic describes the writes to a topic, as its high watermarks show them. Transaction markers count as messages.
type TopicTraffic struct {
	// MessagesPerSecond is the write rate in the last few minutes or in the sample, or null if it is unknown.
	MessagesPerSecond *float64 `json:"messagesPerSecond"`
	// SampleMs is the length of the sample that a one-shot query has taken. It is absent otherwise.
	SampleMs int64 `json:"sampleMs,omitempty"`
	// LastWriteMinAgeMs is the lower bound of the time since the last write, as of the last reading, or null if it is unknown.
	LastWriteMinAgeMs *int64 `json:"lastWriteMinAgeMs"`
	// LastWriteMaxAgeMs is the upper bound of that time, or null if no write has been seen.
	LastWriteMaxAgeMs *int64 `json:"lastWriteMaxAgeMs"`
	// Problem says why the traffic is unknown, if it is. Its wording may change.
	Problem string `json:"problem,omitempty"`
}

// TopicSize is the size of a topic's logs on the partition leaders, without other replicas and remote segments. It is up to a minute old.
type TopicSize struct {
	// Bytes is the size, or null if it is unknown.
	Bytes *int64 `json:"bytes"`
	// IsBound is true if some partitions were not measured, so the topic is at least this large.
	IsBound bool `json:"isBound,omitempty"`
	// Problem says why the size is unknown or a bound. Its wording may change.
	Problem string `json:"problem,omitempty"`
}

// NewestMessage describes the newest message in a topic's logs. It is up to a minute old.
type NewestMessage struct {
	// At is its timestamp, which its producer may have set, or null if the logs have no message.
	At *Time `json:"at"`
	// RetentionMs is present if the logs have no message, and the topic has a retention.ms. The last write is at least that old.
	RetentionMs *int64 `json:"retentionMs,omitempty"`
}

// LeaderSize is the part of a topic's size that some of its leaders have reported.
type LeaderSize struct {
	// Bytes is the total size of the measured partitions.
	Bytes int64 `json:"bytes"`
	// Partitions is the number of measured partitions.
	Partitions int `json:"partitions"`
	// DatedPartitions is the number of partitions whose newest message was looked up.
	DatedPartitions int `json:"datedPartitions,omitempty"`
	// Newest is the highest of those timestamps in Unix milliseconds, or 0 if the partitions are empty.
	Newest int64 `json:"newest,omitempty"`
	// Problem says why other partitions were not measured, if that is known. Its wording may change.
	Problem string `json:"problem,omitempty"`
}

// LeaderSizes maps topic names to their measured sizes.
type LeaderSizes map[string]LeaderSize

// IsKnown reports whether the rate and the time of the last write are known. t may be nil.
func (t *TopicTraffic) IsKnown() bool {
	return t != nil && t.MessagesPerSecond != nil && t.LastWriteMinAgeMs != nil
}
