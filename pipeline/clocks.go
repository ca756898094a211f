package pipeline

import (
	"time"

	"github.com/kraftside/kraftside/image"
)

// Server clocks may be hours apart, but a rebalance is explained by the state of the metadata log at its time. The
// record timestamps of a coordinator with a badly skewed clock are therefore converted to the controllers' clock. Skew
// can be measured only from records that are read as they are written.

// clockSkewThreshold is the smallest difference that is treated as clock skew. Smaller differences may be delivery
// latency.
const clockSkewThreshold = time.Minute

// clock holds the measured clock skew of a controller or a group coordinator.
type clock struct {
	behind time.Duration // relative to the sidecar's clock; negative if ahead
	known  bool
}

// watchControllers measures the skew between the controllers' clock and the local clock. A record that arrives while
// the metadata log is caught up has just been written.
func (s *state) watchControllers(at image.Provenance) {
	if at.Polled() { // polls are timed by the local clock
		s.metadata.clock = clock{known: true}
	} else if p := &s.metadata.progress; p.Problem == nil && p.Lag() == 0 && at.AppendTime > 0 {
		s.metadata.clock = clock{s.now.Sub(time.UnixMilli(at.AppendTime)), true}
	}
}

// watchCoordinator measures the skew between a coordinator's clock and the controllers' clock. written is the timestamp
// of one of the coordinator's records, in Unix milliseconds. The correction stays fixed while the skew is roughly
// unchanged, so that durations between records are exact.
func (s *state) watchCoordinator(l *groupLog, written int64) {
	if !l.isCaughtUp() || !s.metadata.clock.known {
		return
	}
	behind := s.now.Sub(time.UnixMilli(written)) - s.metadata.clock.behind
	switch {
	case behind.Abs() < clockSkewThreshold:
		l.behind = 0
	case (behind - l.behind).Abs() >= clockSkewThreshold:
		l.behind = behind.Truncate(time.Millisecond)
	}
	l.bumps.SetClock(l.behind.Milliseconds())
}
