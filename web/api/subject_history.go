package api

import (
	"math"

	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/traffic"
)

// DiskSpan is the usage of a broker's fullest log directory during a period.
type DiskSpan struct {
	// From is the start of the period.
	From Time `json:"from"`
	// Until is its end.
	Until Time `json:"until"`
	// UsedPercent is the peak usage of the directory's file system.
	UsedPercent float64 `json:"usedPercent"`
}

// NewDiskHistory converts a broker's samples to their API form. A span before a gap ends with its last reading.
func NewDiskHistory(samples []readings.DiskSample) (all []DiskSpan) {
	for i, s := range samples {
		from, until := s.Step()*readings.DiskStep, int64(s.Second+1)*1000
		if i+1 < len(samples) && samples[i+1].Step() == s.Step()+1 {
			until = from + readings.DiskStep
		}
		all = append(all, DiskSpan{Time(from), Time(until), math.Round(1000*float64(s.Used)) / 10})
	}
	return all
}

// TrafficHistory holds a topic's past write rates. Each list is ordered oldest first, and omits the periods that are not known.
type TrafficHistory struct {
	// Minutes holds the rates of about the last hour, averaged over about 2 minutes. It is kept only in memory.
	Minutes []RateRange `json:"minutes"`
	// Hours holds the range of those averages in each hour of the last week.
	Hours []RateRange `json:"hours"`
	// Usual holds the lowest rate that earlier days show to be usual, for each of the last 24 hours.
	Usual []RateRange `json:"usual"`
	// UsualNow is that rate for the current hour. It is absent if no earlier day is known.
	UsualNow *float64 `json:"usualNow,omitempty"`
}

// RateRange is a topic's write rate during a period, in messages per second. It is accurate to 5%.
type RateRange struct {
	// From is the start of the period.
	From Time `json:"from"`
	// Until is its end.
	Until Time `json:"until"`
	// Low is the lowest rate.
	Low float64 `json:"low"`
	// High is the highest rate. It equals [RateRange.Low] if the period has a single rate.
	High float64 `json:"high"`
}

// NewTrafficHistory converts a topic's history to its API form. It returns nil if h is nil. now is in Unix milliseconds.
func NewTrafficHistory(h *traffic.History, now int64) *TrafficHistory {
	if h == nil {
		return nil
	}
	out := &TrafficHistory{Minutes: newRateRanges(h.Minutes), Hours: newRateRanges(h.Hours), Usual: newRateRanges(h.Usual)}
	if last := len(out.Usual) - 1; last >= 0 && out.Usual[last].Until == Time(now) {
		out.UsualNow = &out.Usual[last].Low
	}
	return out
}

func newRateRanges(ranges []baseline.RateRange) []RateRange {
	all := make([]RateRange, len(ranges))
	for i, r := range ranges {
		all[i] = RateRange{Time(r.From), Time(r.Until), float64(r.Low), float64(r.High)}
	}
	return all
}
