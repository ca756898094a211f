package convert

import (
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/web/api"
)

// LagDetail converts the result of lag.Tracker.Detail. It returns nil if the group is not tracked.
func LagDetail(d lagarchive.Detail) *api.LagDetail {
	if d.HeatFrom == 0 {
		return nil
	}
	out := &api.LagDetail{
		Rates: []api.RateSpan{}, From: api.Time(d.HeatFrom), StepMs: lagarchive.HeatStep, LimitsMs: lagarchive.HeatLimits,
		Measured: d.Measured, Partitions: []api.PartitionHeat{},
	}
	for _, f := range d.Flows {
		out.Rates = append(out.Rates, api.RateSpan{From: api.Time(f.From), Until: api.Time(f.Until), Produced: rate(f.Produced), Consumed: rate(f.Consumed)})
	}
	for _, h := range d.Heat {
		out.Partitions = append(out.Partitions, api.PartitionHeat(h))
	}
	return out
}
