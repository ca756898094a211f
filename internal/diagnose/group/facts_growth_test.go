package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/stretchr/testify/assert"
	"testing"
	"time"
)

// growFor makes partitions consume half of their traffic for the given time. Producers wrote the given rate to each until then.
func (d *diagnosis) growFor(lasted int64, before, produced float64, numbers ...int) (samples []lag.Sample) {
	d.lagFor(20*minute, 0)
	d.baseline.TimeLag.UsualAt = now - lasted + 2*minute
	for _, number := range numbers {
		d.fallBehind(number, produced, lasted/2)
		d.lag.Partitions[number].ReadRate = produced / 2
	}
	for ago := int64(63 * minute); ago >= 0; ago -= minute {
		grown := max(0, lasted-ago)
		samples = append(samples, lag.Sample{At: now - ago, Messages: grown / second, Age: grown / 2, Known: true})
	}
	d.surroundings.lagHistory = func(string) []lag.Sample { return samples }
	d.surroundings.written = func(_ lag.Partition, from, until int64) (int64, bool) {
		return int64(before) * (until - from) / second, before > 0
	}
	return samples
}

func TestSustainedGrowthIsCritical(t *testing.T) {
	cluster := newCluster(t)
	for name, c := range map[string]struct {
		change func(*diagnosis)
		want   engine.Severity
	}{
		"a hot partition":                 {func(d *diagnosis) { d.growFor(31*minute, 10, 40, 0) }, engine.Critical},
		"a hot partition, briefly":        {func(d *diagnosis) { d.growFor(25*minute, 10, 40, 0) }, engine.Warning},
		"slower consumption":              {func(d *diagnosis) { d.growFor(31*minute, 10, 10, 0, 1) }, engine.Critical},
		"a backfill":                      {func(d *diagnosis) { d.growFor(55*minute, 10, 40, 0, 1) }, engine.Warning},
		"the earlier traffic is unknown":  {func(d *diagnosis) { d.growFor(55*minute, 0, 10, 0, 1) }, engine.Warning},
		"more traffic for an hour":        {func(d *diagnosis) { d.growFor(61*minute, 10, 40, 0, 1) }, engine.Critical},
		"the backlog receded in between":  {func(d *diagnosis) { d.growFor(40*minute, 10, 40, 0)[53].Messages = 0 }, engine.Warning},
		"the lag was unknown at first":    {func(d *diagnosis) { d.growFor(40*minute, 10, 40, 0)[33] = lag.Sample{At: now - 30*minute} }, engine.Warning},
		"the lag is within its objective": {func(d *diagnosis) { d.growFor(40*minute, 10, 40, 0); d.settings.MaxLag = time.Hour }, engine.Info},
	} {
		d := healthy(cluster)
		c.change(d)
		falling, rates, _ := d.inState(lag.FallingBehind)
		assert.Equal(t, c.want, d.growingLag(falling, rates).Severity, name)
	}
}
