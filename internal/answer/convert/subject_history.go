package convert

import (
	"math"

	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/web/api"
)

// DiskHistory converts a broker's samples to their API form. A span before a gap ends with its last reading.
func DiskHistory(samples []readings.DiskSample) (all []api.DiskSpan) {
	for i, s := range samples {
		from, until := s.Step()*readings.DiskStep, int64(s.Second+1)*1000
		if i+1 < len(samples) && samples[i+1].Step() == s.Step()+1 {
			until = from + readings.DiskStep
		}
		all = append(all, api.DiskSpan{From: api.Time(from), Until: api.Time(until), UsedPercent: math.Round(1000*float64(s.Used)) / 10})
	}
	return all
}

// TrafficHistory converts a topic's history to its API form. It returns nil if h is nil. now is in Unix milliseconds.
func TrafficHistory(h *traffic.History, now int64) *api.TrafficHistory {
	if h == nil {
		return nil
	}
	out := &api.TrafficHistory{Minutes: newRateRanges(h.Minutes), Hours: newRateRanges(h.Hours), Usual: newRateRanges(h.Usual)}
	if last := len(out.Usual) - 1; last >= 0 && out.Usual[last].Until == api.Time(now) {
		out.UsualNow = &out.Usual[last].Low
	}
	return out
}

func newRateRanges(ranges []baseline.RateRange) []api.RateRange {
	all := make([]api.RateRange, len(ranges))
	for i, r := range ranges {
		all[i] = api.RateRange{From: api.Time(r.From), Until: api.Time(r.Until), Low: float64(r.Low), High: float64(r.High)}
	}
	return all
}
