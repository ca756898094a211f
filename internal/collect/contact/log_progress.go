package contact

import (
	"time"

	"github.com/kraftside/kraftside/kafka"
)

const (
	// minLogStop is just under one round. The active controller writes a record every 500 ms (metadata.max.idle.interval.ms).
	minLogStop = roundInterval - time.Second
	// maxLogStop is the time by which the log's source has asked the quorum, and the view is either outdated or known to be idle.
	maxLogStop = 25 * time.Second
	// minLogRun is the number of consecutive advances that show that the log is not idle by configuration.
	minLogRun = 3
)

// logProgress notices that the metadata log has stopped. The view is outdated only once a request to the quorum has timed out, after
// about 14 s, and the nodes can be checked in the meantime.
type logProgress struct {
	offset kafka.Offset
	// advancedAt is the first round that found offset, and run is the number of advances since the last stop.
	advancedAt time.Time
	run        int
}

// hasStopped takes the log's offset in a round, and reports whether a log that used to advance steadily has just stopped.
func (l *logProgress) hasStopped(offset kafka.Offset, now time.Time) bool {
	waited := now.Sub(l.advancedAt)
	if offset == l.offset {
		return l.run >= minLogRun && minLogStop <= waited && waited < maxLogStop
	}
	if hasSkippedRound := waited >= roundInterval+minLogStop; hasSkippedRound {
		l.run = 0
	}
	l.offset, l.advancedAt = offset, now
	l.run++
	return false
}
