package baseline

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTrafficHistory(t *testing.T) {
	var traffic Traffic
	now := int64(1000 * day)
	write := func(perSecond, duration int64) {
		for end := now + duration; now < end; {
			now += 20 * second
			traffic.Read(Reading{At: now, Messages: 20 * perSecond, Spread: func(int64) int32 { return 1 }})
		}
	}
	write(100, 10*minute)
	require.Empty(t, traffic.Rates.UsualLows(now), "no earlier day is known")

	write(100, day)
	blockedAt := now
	for end := now + 10*minute; now < end; now += 20 * second {
		traffic.Block(now)
	}
	resumedAt := now
	write(10, 20*minute)

	minutes := traffic.Rates.Minutes()
	require.InDelta(t, 49, len(minutes), 2)
	for _, m := range minutes {
		want := 100
		if m.Until > blockedAt {
			require.GreaterOrEqual(t, m.From, resumedAt, "nothing is known while a partition is offline")
			want = 10
		}
		require.InEpsilon(t, want, m.High, 0.05)
		require.LessOrEqual(t, m.Until, now)
	}

	hours := traffic.HourlyRanges()
	require.Len(t, hours, 25)
	require.Equal(t, traffic.WatchedSince, hours[0].From)
	require.InEpsilon(t, 10, hours[24].Low, 0.05)
	require.InEpsilon(t, 100, hours[24].High, 0.05)

	usual := traffic.Rates.UsualLows(now)
	require.Equal(t, now, usual[len(usual)-1].Until)
	require.InEpsilon(t, 100, usual[len(usual)-1].Low, 0.05)
}
