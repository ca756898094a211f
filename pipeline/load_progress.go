package pipeline

import "time"

// sameLoad is how much earlier than the partitions that are still loading a partition may have started, and still count
// as part of the same load.
const sameLoad = 10 * time.Second

// LoadProgress returns how much of __consumer_offsets has been loaded, and an estimate of the remaining time, which is
// negative if there is none yet. percent is 100 only if no readable partition is loading.
func (v *View) LoadProgress(now time.Time) (percent int, left time.Duration) {
	return loadProgress(v.FollowedPartitions(), now)
}

// loadProgress counts bytes over all partitions, because the partitions share one rate limit: a large one speeds up as
// the others finish.
func loadProgress(partitions []Partition, now time.Time) (percent int, left time.Duration) {
	var bytesLeft, bytesRead int64
	began, loading, percents, slowest, canEstimate := now, 0, 0.0, time.Duration(-1), true
	for i := range partitions {
		if p := &partitions[i]; p.Loading && p.Problem == nil {
			loading, percents, bytesLeft = loading+1, percents+p.Percent(), bytesLeft+p.BytesLeft
			slowest = max(slowest, p.Remaining(now))
			if canEstimate = canEstimate && p.BytesLeft > 0; p.Since.Before(began) {
				began = p.Since
			}
		}
	}
	switch {
	case loading == 0:
		return 100, -1
	case bytesLeft == 0: // not every source estimates bytes
		return min(99, int(percents)/loading), slowest
	case !canEstimate:
		return min(99, int(percents)/loading), -1
	}
	for i := range partitions {
		if p := &partitions[i]; began.Sub(p.Since) <= sameLoad {
			bytesRead += p.Bytes
		}
	}
	return int(100 * bytesRead / (bytesRead + bytesLeft)),
		time.Duration(float64(now.Sub(began)) * float64(bytesLeft) / float64(max(1, bytesRead)))
}
