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
	// confirmTimeout is how long the bound must keep advancing for old records to be attributed to clock skew. It leaves
	// time for one query of the quorum.
	confirmTimeout = silenceInterval + 2*boundInterval
)

// silence holds the state for distinguishing an idle metadata log from a local copy that has fallen behind. A broker
// that is partitioned from the quorum, or whose quorum has no leader, responds normally, and its disk looks the same as
// when the log is idle. Without this check, stale metadata would go unnoticed.
type silence struct {
	advancedAt time.Time // when the bound last advanced
	resumedAt  time.Time // when the first bound arrived, or the bound last advanced after a silence
	queriedAt  time.Time
	// unconfirmed is set from resumedAt until the quorum responds or the bound has kept advancing for confirmTimeout.
	// A single advance proves nothing, because a broker that was frozen or cut off first applies old records. Record
	// timestamps alone cannot decide either, because the controller's clock may be behind.
	unconfirmed bool
	// highWatermark is the highest value that the quorum has reported. since is the start of the silence if the quorum
	// is not responding, and zero otherwise.
	highWatermark kafka.Offset
	since         time.Time
	cause         error
}

// trackSilence processes the committed offset or error that the Bound returned. If the offset has not advanced for too
// long, or has only reached old records, it queries the quorum for its high watermark.
func (d *Dir) trackSilence(ctx context.Context, end kafka.Offset, failed error) {
	s, now := &d.silence, time.Now()
	switch advanced := end > d.end; {
	case s.advancedAt.IsZero() || advanced && d.end < 0:
		*s = silence{advancedAt: now, resumedAt: now, unconfirmed: true, highWatermark: kafka.UnknownOffset}
		return
	case advanced && now.Sub(s.advancedAt) >= silenceTimeout:
		s.advancedAt, s.resumedAt, s.unconfirmed, s.since = now, now, true, time.Time{}
		return
	case advanced:
		s.advancedAt, s.since = now, time.Time{}
		s.unconfirmed = s.unconfirmed && now.Sub(s.resumedAt) < confirmTimeout
	}
	if d.config.HighWatermark == nil || now.Sub(s.advancedAt) < silenceTimeout && !d.mayBeBehind() ||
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

// mayBeBehind reports whether the log ends in an old record, as on the disk of a dead broker or of a broker that is
// catching up, and nothing has shown yet that the log is merely idle.
func (d *Dir) mayBeBehind() bool {
	last := time.UnixMilli(d.lastTime)
	arrivedLate := d.lastTime > 0 && d.silence.resumedAt.Sub(last) > 2*boundInterval
	return d.silence.unconfirmed && d.config.HighWatermark != nil && d.delivered.Offset >= d.end && arrivedLate &&
		time.Since(last) > silenceTimeout
}

// silentSince returns the value of Progress.SilentSince.
func (d *Dir) silentSince() time.Time {
	if d.mayBeBehind() {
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
