package lag_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
)

func TestHistoryKeepsPeaksAndGaps(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 10)
		r := w.Reader("g", "orders", 0)
		w.Run(2 * time.Minute)
		r.Rate = 10_000
		w.Run(5 * time.Minute)
		w.Away = true
		w.Run(5 * time.Minute)
		w.Away = false
		w.Run(30 * time.Minute)

		samples := w.Tracker.History("g")
		require.Len(t, samples, 42, "one per minute")
		peak := slices.MaxFunc(samples, func(a, b lag.Sample) int { return int(a.Messages - b.Messages) })
		require.InDelta(t, 1220, peak.Messages, 40)
		require.InDelta(t, 122_000, peak.Age, 4000)
		require.False(t, samples[10].Known, "the broker was unreachable")
		last := samples[len(samples)-1]
		require.True(t, last.Known && last.Messages <= 50 && last.At == time.Now().UnixMilli(), "%+v", last)

		w.Run(30 * time.Minute)
		samples = w.Tracker.History("g")
		require.Len(t, samples, 64)
		require.Less(t, samples[0].Messages, int64(100), "the peak is more than an hour old")
		archived := w.View().LagArchive.Of("g")
		require.Equal(t, peak.Messages, slices.MaxFunc(archived, func(a, b lagarchive.Span) int { return int(a.Messages - b.Messages) }).Messages)
		away := time.Now().Add(-62 * time.Minute).UnixMilli()
		require.False(t, slices.ContainsFunc(archived, func(s lagarchive.Span) bool { return s.From < away && away < s.Until }))
	})
}
