package offsetslog

import (
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

// DefaultBytesPerSecond is the default limit on the combined rate at which partitions are loaded.
const DefaultBytesPerSecond = 10 << 20

// These constants bound the backoff after a failure; see pause.Backoff.
const (
	minBackoff = 300 * time.Millisecond
	maxBackoff = 10 * time.Second
)

// budget is a byte rate limiter. Reads from caught-up partitions count against the budget but are never delayed. Only
// partitions that are catching up have to wait.
type budget struct {
	perSecond float64   // <= 0 means no limit
	free      time.Time // when the bytes read so far are within the limit again
}

func newBudget(bytesPerSecond int) budget {
	if bytesPerSecond == 0 {
		bytesPerSecond = DefaultBytesPerSecond
	}
	return budget{perSecond: float64(bytesPerSecond)}
}

// spend charges bytes against the budget.
func (b *budget) spend(bytes int, now time.Time) {
	if b.perSecond <= 0 {
		return
	}
	if b.free.Before(now) {
		b.free = now
	}
	b.free = b.free.Add(time.Duration(float64(bytes) / b.perSecond * float64(time.Second)))
}

// most returns the given fetch size, capped at one second's worth of the byte budget. Without the cap, the first
// responses of a rate-limited load could contain the entire log.
func (b *budget) most(bytes int32) int32 {
	if b.perSecond <= 0 {
		return bytes
	}
	return max(1, int32(min(float64(bytes), b.perSecond)))
}

// backoff returns the delay after the given number of consecutive failures.
func backoff(failures int, jitter func() float64) time.Duration {
	return pause.Backoff(failures, minBackoff, maxBackoff, jitter)
}

// restartPause returns the delay before a partition is reread for the nth time within restartWindow, so that a log that
// keeps forcing restarts is not reread at full speed.
func restartPause(n int) time.Duration {
	if n <= 1 {
		return 0
	}
	return min(10*time.Minute, time.Second<<min(n, 20))
}

// restartWindow is how long a partition must be read without restarting from the beginning before its restart count is
// reset.
const restartWindow = time.Hour
