package metadatalog

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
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
	// delay is the age of the newest record when it was delivered, and minDelay is the lowest delay so far. Both include
	// the controller's clock skew, so only their difference is meaningful.
	delay, minDelay time.Duration
	// reported is the high watermark in the quorum's most recent response.
	reported kafka.Offset
	// highWatermark is the highest value that the quorum has reported while the log was silent or behind. since is the
	// start of the silence if the quorum is not responding, and zero otherwise.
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
		*s = silence{
			advancedAt: now, resumedAt: now, unconfirmed: true, minDelay: math.MaxInt64, highWatermark: kafka.UnknownOffset,
		}
		return
	case advanced && now.Sub(s.advancedAt) >= silenceTimeout:
		s.advancedAt, s.resumedAt, s.unconfirmed, s.since = now, now, true, time.Time{}
		return
	case advanced:
		s.advancedAt, s.since = now, time.Time{}
		s.unconfirmed = s.unconfirmed && now.Sub(s.resumedAt) < confirmTimeout
	}
	switch {
	case d.config.HighWatermark == nil || now.Sub(s.queriedAt) < silenceInterval:
	case now.Sub(s.advancedAt) >= silenceTimeout || d.mayBeBehind():
		d.checkIdle(ctx)
	case end > d.end:
		d.checkDelay(ctx, end)
	}
	d.reportSilence(failed)
}

// checkIdle queries the quorum to determine whether a log without recent records is idle or behind.
func (d *Dir) checkIdle(ctx context.Context) {
	s := &d.silence
	if s.cause = d.queryQuorum(ctx); s.cause == nil {
		s.highWatermark, s.since, s.unconfirmed = max(s.highWatermark, s.reported), time.Time{}, false
	} else if s.since.IsZero() {
		s.since = s.advancedAt
	}
}

// checkDelay detects a broker that keeps applying records, but falls behind. A growing delay only triggers a query,
// because a clock may have changed. The broker is behind if its bound, end, has not reached the reported high watermark
// by the time of the next query.
func (d *Dir) checkDelay(ctx context.Context, end kafka.Offset) {
	s := &d.silence
	behind := end < s.reported
	if !behind && s.delay-s.minDelay < silenceTimeout {
		return
	}
	_ = d.queryQuorum(ctx) // after a failure, the previous response is still a lower bound
	if behind {
		s.highWatermark = max(s.highWatermark, s.reported)
	}
}

// queryQuorum updates silence.reported.
func (d *Dir) queryQuorum(ctx context.Context) error {
	d.silence.queriedAt = time.Now()
	ctx, cancel := inflight.WithTimeout(ctx, boundTimeout)
	defer cancel()
	highWatermark, err := d.config.HighWatermark(ctx)
	if err == nil {
		d.silence.reported = highWatermark
	}
	return err
}

// observeDelay records the delivery of a record with the given append time, in Unix milliseconds.
func (s *silence) observeDelay(appendTime int64) {
	s.delay = time.Since(time.UnixMilli(appendTime))
	s.minDelay = min(s.minDelay, s.delay)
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
