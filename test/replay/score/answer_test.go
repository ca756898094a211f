package score

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestInstant(t *testing.T) {
	first := time.Date(2026, time.December, 30, 23, 50, 0, 0, time.UTC)
	minute := func(n time.Duration) time.Time { return first.Add(n * time.Minute) }
	faulty := Run{Started: minute(1), Began: minute(5), Asked: minute(9)}
	for text, want := range map[string]time.Duration{"": 9, "0": 5, "2m": 7, "-180s": 2, "23:56:00": 6, "00:02:00": 12} {
		at, err := faulty.instant(text, first, minute(15))
		require.NoError(t, err, text)
		assert.Equal(t, minute(want), at, text)
	}
	at, err := (&Run{Started: minute(1)}).instant("2m", first, minute(15))
	require.NoError(t, err)
	assert.Equal(t, minute(3), at, "a healthy scenario counts from its start")

	for text, want := range map[string]string{
		"11m": "which is -5m0s to 10m0s (23:50:00 to 00:05:00 UTC)", "-6m": "outside", "23:49:00": "outside", "soon": "invalid time",
	} {
		_, err := faulty.instant(text, first, minute(15))
		assert.ErrorContains(t, err, want, text)
	}
}
