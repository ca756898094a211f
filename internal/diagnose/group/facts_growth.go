package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/baseline"
)

// This file decides when a growing lag is no longer expected to recede by itself.

const (
	// sustainedGrowth is how long a lag must have grown before that is critical.
	sustainedGrowth = 30 * minute
	// longestBackfill replaces it if producers write more. That looks the same as a backfill or a peak for as long as those last.
	longestBackfill = hour
	// growthStep is the interval at which the lag must have risen. Over a shorter one, commits and batches hide the trend.
	growthStep = 5 * minute
)

// growsWithoutBound reports whether a lag has grown steadily for long, and exceeds the usual lag by half of that time.
func (d *diagnosis) growsWithoutBound(falling partitions, current combinedRates) bool {
	_, limit := d.baseline.TimeLag.Limits()
	if limit == baseline.Never || d.objective() > 0 {
		return false
	}
	usual := limit - baseline.GrowthLimit
	hasGrownFor := func(period int64) bool { return current.Age.Reaches(usual+period/2) && d.hasGrownSteadily(period) }
	return hasGrownFor(longestBackfill) || hasGrownFor(sustainedGrowth) && !d.mayBeBackfill(falling, current)
}

// hasGrownSteadily reports whether the group's backlog rose in every step of a period, and its time lag by a quarter of the
// period. The group then consumes at most three quarters of its traffic, which a gentle daily peak does not reach.
func (d *diagnosis) hasGrownSteadily(period int64) bool {
	samples := d.surroundings.lagHistory(d.ID)
	first := sampleAt(samples, d.lag.At-period)
	previous := first
	for ago := period - growthStep; ago >= 0; ago -= growthStep {
		next := sampleAt(samples, d.lag.At-ago)
		if !previous.Known || next.Messages <= previous.Messages {
			return false
		}
		previous = next
	}
	return previous.Age-first.Age >= period/4
}

// mayBeBackfill reports whether extra messages alone could account for a growing lag. A backfill spreads over a topic's
// partitions, and does not make a group consume less than it kept up with before.
func (d *diagnosis) mayBeBackfill(falling partitions, current combinedRates) bool {
	_, _, count := d.combine(func(p *lag.PartitionLag) bool { return falling.Contains(p.Topic, p.Number) })
	if count == 1 && d.isHot(falling, current.Produced) {
		return false
	}
	// The lag leaves its usual range up to a few minutes after it begins to grow.
	until := d.baseline.TimeLag.UsualAt - growthStep
	for _, length := range []int64{5 * growthWindow, growthWindow} {
		if written, isKnown := d.writtenTo(falling, period{From: until - length, Until: until}); isKnown {
			return current.Consumed >= (1-rateMargin)*float64(written)*second/float64(length)
		}
	}
	return true
}

// writtenTo returns the number of offsets that were written to some partitions in a period.
func (d *diagnosis) writtenTo(some partitions, in period) (total int64, isKnown bool) {
	for topic, numbers := range some {
		for _, number := range numbers {
			count, isKnown := d.surroundings.written(lag.Partition{Topic: topic, Number: number}, in.From, in.Until)
			if !isKnown {
				return 0, false
			}
			total += count
		}
	}
	return total, true
}

// sampleAt returns the last sample up to a time, or an unknown one.
func sampleAt(samples []lag.Sample, at int64) (found lag.Sample) {
	for _, s := range samples {
		if s.At <= at {
			found = s
		}
	}
	return found
}
