package api

// LagDetail holds a group's traffic and the lag of its partitions during about the last hour. It is kept only in memory.
type LagDetail struct {
	// Rates is ordered oldest first. The rates are not known between entries that are not adjacent.
	Rates []RateSpan `json:"rates"`
	// From is the start of the first step of [PartitionHeat.Levels].
	From Time `json:"from"`
	// StepMs is the length of a step.
	StepMs int64 `json:"stepMs"`
	// LimitsMs lists the time lags at which the levels from 1 on begin.
	LimitsMs []int64 `json:"limitsMs"`
	// Measured says for each step whether any partition was measured. The levels of the other steps mean nothing.
	Measured []bool `json:"measured"`
	// Partitions lists the partitions that have had a level other than 0.
	Partitions []PartitionHeat `json:"partitions"`
}

// RateSpan holds a group's average traffic during a period.
type RateSpan struct {
	// From is the start of the period.
	From Time `json:"from"`
	// Until is its end.
	Until Time `json:"until"`
	// Produced is the growth of the log end offsets per second.
	Produced float64 `json:"produced"`
	// Consumed is the growth of the committed offsets per second.
	Consumed float64 `json:"consumed"`
}

// PartitionHeat is a partition's time lag over time.
type PartitionHeat struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Levels has one character per step: the level of the peak time lag as a digit, or a question mark if the lag was not known.
	Levels string `json:"levels"`
}
