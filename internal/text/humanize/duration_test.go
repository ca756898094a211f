package humanize

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestParseDuration(t *testing.T) {
	const day = 24 * time.Hour
	for in, want := range map[string]time.Duration{
		"0": 0, "90s": 90 * time.Second, "1h30m": 90 * time.Minute, "5 min": 5 * time.Minute, "5min": 5 * time.Minute, "30d": 30 * day,
		"2 weeks": 14 * day, "1 Day": day, "1.5 h": 90 * time.Minute, "3 min 2 s": 182 * time.Second, "2 d 3 h": 51 * time.Hour,
		" 15m ": 15 * time.Minute, "10 Minutes": 10 * time.Minute, "2hrs": 2 * time.Hour, "317 ms": 317 * time.Millisecond, "1D": day,
	} {
		got, err := ParseDuration(in)
		require.NoError(t, err, in)
		require.Equal(t, want, got, in)
	}
	for _, in := range []string{"", "15", "-5m", "soon", "5 parsecs", "1h 5", "m", "99999999999999 weeks", "5m-", "9e9h", "1s s"} {
		_, err := ParseDuration(in)
		require.Equal(t, errDuration, err, in)
	}
	_, err := ParseDuration("5M")
	require.EqualError(t, err, "the unit M could mean minutes or months; use min or days")
}
