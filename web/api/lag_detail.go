package api

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/lagarchive"
)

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

// NewLagDetail converts the result of lag.Tracker.Detail. It returns nil if the group is not tracked.
func NewLagDetail(d lagarchive.Detail) *LagDetail {
	if d.HeatFrom == 0 {
		return nil
	}
	out := &LagDetail{
		Rates: []RateSpan{}, From: Time(d.HeatFrom), StepMs: lagarchive.HeatStep, LimitsMs: lagarchive.HeatLimits,
		Measured: d.Measured, Partitions: []PartitionHeat{},
	}
	for _, f := range d.Flows {
		out.Rates = append(out.Rates, RateSpan{Time(f.From), Time(f.Until), rate(f.Produced), rate(f.Consumed)})
	}
	for _, h := range d.Heat {
		out.Partitions = append(out.Partitions, PartitionHeat(h))
	}
	return out
}

// trendMinutes is the length of a trend.
const trendMinutes = 15

// PeaksPerMinute returns the peak lag in messages of up to the last 15 minutes of a history, oldest first, and -1 where it was not
// measured. The last value is the current lag, so that it falls as soon as a fix works.
func (l *GroupLag) PeaksPerMinute(history []LagSample) []int64 {
	const minute = 60_000
	peaks := slices.Repeat([]int64{-1}, trendMinutes)
	for _, s := range history {
		if bar := trendMinutes - 1 - int((l.AsOf-s.At)/minute); s.Messages != nil && bar >= 0 && bar < trendMinutes {
			peaks[bar] = max(peaks[bar], *s.Messages)
		}
	}
	if l.Messages != nil {
		peaks[trendMinutes-1] = *l.Messages
	}
	return peaks[max(0, slices.IndexFunc(peaks, func(peak int64) bool { return peak >= 0 })):]
}
