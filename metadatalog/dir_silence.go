package metadatalog

import (
	"context"
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/kafka"
)

const (
	// silenceTimeout is how long the bound may stay unchanged before the quorum is queried. The active controller
	// writes a NoOpRecord every 500 ms (metadata.max.idle.interval.ms), unless that is disabled.
	silenceTimeout = 4 * time.Second
	// silenceInterval is how often the quorum is queried after that.
	silenceInterval = 5 * time.Second
)

// silence holds the state for distinguishing an idle metadata log from a local copy that has fallen behind. A broker
// that is partitioned from the quorum, or whose quorum has no leader, responds normally, and its disk looks the same as
// when the log is idle. Without this check, stale metadata would go unnoticed.
type silence struct {
	advancedAt time.Time // when the bound last advanced
	queriedAt  time.Time
	// unconfirmed is set from the first bound until the bound advances or the quorum responds.
	unconfirmed bool
	// highWatermark is the highest value that the quorum has reported. since is the start of the silence if the quorum
	// is not responding, and zero otherwise.
	highWatermark kafka.Offset
	since         time.Time
	cause         error
}

// trackSilence processes the committed offset or error that the Bound returned. If the offset has not advanced for too
// long, it queries the quorum for its high watermark.
func (d *Dir) trackSilence(ctx context.Context, end kafka.Offset, failed error) {
	s, now := &d.silence, time.Now()
	if s.advancedAt.IsZero() || end > d.end {
		*s = silence{advancedAt: now, highWatermark: kafka.UnknownOffset, unconfirmed: d.end < 0}
		return
	}
	if d.config.HighWatermark == nil || now.Sub(s.advancedAt) < silenceTimeout && !d.mayBeAbandoned() ||
		now.Sub(s.queriedAt) < silenceInterval {
		d.reportSilence(failed)
		return
	}
	s.queriedAt = now
	queryCtx, cancel := context.WithTimeout(ctx, boundTimeout)
	defer cancel()
	highWatermark, err := d.config.HighWatermark(queryCtx)
	if err == nil {
		s.highWatermark, s.since, s.unconfirmed = max(s.highWatermark, highWatermark), time.Time{}, false
		return
	}
	if s.since.IsZero() {
		s.since = s.advancedAt
	}
	s.cause = err
	d.reportSilence(failed)
}

// mayBeAbandoned reports whether the log had already ended in an old record when reading began, as on the disk of a
// dead broker, and nothing has shown yet that the log is merely idle.
func (d *Dir) mayBeAbandoned() bool {
	return d.silence.unconfirmed && d.config.HighWatermark != nil && d.delivered.Offset >= d.end && d.lastTime > 0 &&
		time.Since(time.UnixMilli(d.lastTime)) > silenceTimeout
}

// silentSince returns the value of Progress.SilentSince.
func (d *Dir) silentSince() time.Time {
	if d.mayBeAbandoned() {
		return time.UnixMilli(d.lastTime)
	}
	return d.silence.since
}

// reportSilence reports a problem if the log has stopped advancing and the quorum cannot confirm that it is idle. It
// does nothing if the Bound query itself failed.
func (d *Dir) reportSilence(failed error) {
	if s := &d.silence; !s.since.IsZero() && failed == nil {
		d.setProblem(NoLeader, fmt.Errorf("the log has no new records and the controller quorum is not responding: %w",
			s.cause),
			"the controllers are down, have no leader or are unreachable from this broker, so kraftside shows the "+
				"last known state; if metadata.max.idle.interval.ms is 0, grant the principal DESCRIBE on the cluster")
		d.problem.Since = s.since
	}
}
