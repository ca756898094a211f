package convert

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/web/api"
)

func TestDiskHistoryEndsWithTheLastReading(t *testing.T) {
	got := DiskHistory([]readings.DiskSample{{Second: 100, Used: 0.5}, {Second: 130, Used: 0.75}, {Second: 310, Used: 0.25}})
	require.Equal(t, []api.DiskSpan{{From: 60_000, Until: 120_000, UsedPercent: 50}, {From: 120_000, Until: 131_000, UsedPercent: 75}, {From: 300_000, Until: 311_000, UsedPercent: 25}}, got)
}
