package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/readings"
)

func TestDiskHistoryEndsWithTheLastReading(t *testing.T) {
	got := NewDiskHistory([]readings.DiskSample{{Second: 100, Used: 0.5}, {Second: 130, Used: 0.75}, {Second: 310, Used: 0.25}})
	require.Equal(t, []DiskSpan{{60_000, 120_000, 50}, {120_000, 131_000, 75}, {300_000, 311_000, 25}}, got)
}
