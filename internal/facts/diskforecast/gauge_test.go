package diskforecast

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWeeklyTrend(t *testing.T) {
	const start, total = 1000 * day, 1_000_000
	fullIn := func(percentOn func(days float64) float64) int64 {
		var g gauge
		for at := int64(0); at <= 9*day; at += hour {
			g.observe(start+at, total, int64(total*(1-percentOn(float64(at)/day)/100)), nil)
		}
		return max(0, g.trendFullAt()-g.now)
	}
	assert.InDelta(t, 21*day, fullIn(func(days float64) float64 { return 40 + 2*days }), day)
	assert.Zero(t, fullIn(func(days float64) float64 { return 40 + 0.2*days }), "it takes months")
	assert.Zero(t, fullIn(func(days float64) float64 { return 20 + 8*min(days, 7) }), "retention has leveled it off")
}
