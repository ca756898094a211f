package pipeline

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLoadProgress(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	partition := func(since time.Duration, read, left int64) Partition {
		return Partition{Since: now.Add(-since), Bytes: read, BytesLeft: left, Loading: left > 0}
	}
	// At its own rate so far, the large partition would need 4 minutes.
	partitions := []Partition{partition(time.Minute, 100, 400), partition(time.Minute, 500, 0), partition(time.Hour, 9000, 0)}
	percent, left := loadProgress(partitions, now)
	require.Equal(t, 60, percent)
	require.Equal(t, 40*time.Second, left)

	_, left = loadProgress(append(partitions, Partition{Loading: true}), now)
	require.Negative(t, left, "the size of one partition is unknown")
	percent, _ = loadProgress(partitions[1:], now)
	require.Equal(t, 100, percent)
}
