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

const (
	// deliveryJitter is how much the latency of records normally varies. On disk, they appear at 5 s checkpoints.
	deliveryJitter = 10 * time.Second
	// minSkewSpan is the shortest time over which a steady flow of records differs from a burst.
	minSkewSpan = 2 * time.Second
)

// arrival is a record's timestamp, and the local time at which the record was read.
type arrival struct{ written, read time.Time }

// age is the sum of the writer's clock skew and the record's latency.
func (a arrival) age() time.Duration { return a.read.Sub(a.written) }

// clock holds the measured clock skew of a controller or a group coordinator.
type clock struct {
	behind time.Duration // relative to the sidecar's clock; negative if ahead
	known  bool
	// minAge is the lowest age since the skew last changed. Lateness is measured from it, so that small increases in
	// delay add up and must pass addLate.
	minAge time.Duration
	// lastWritten is the timestamp of the previous record.
	lastWritten time.Time
	// firstLate is the first of the consecutive late records that have about the same age.
	firstLate arrival
}

// measure updates the skew from a record, and reports whether it could.
//
// An old record does not prove that a clock is behind: a stalled high watermark or a suspended sidecar can delay it for
// minutes. But delayed records arrive in a burst, and their timestamps do not go backward.
func (c *clock) measure(a arrival) bool {
	isOnTime := a.age().Abs() <= deliveryJitter
	isLate := !isOnTime && a.age()-c.minAge > deliveryJitter
	wentBackward := c.lastWritten.Sub(a.written) >= clockSkewThreshold
	if c.lastWritten = a.written; isLate && !wentBackward && !c.addLate(a) {
		return false
	}
	hasChanged := (a.age() - c.minAge).Abs() > deliveryJitter
	if hasChanged || a.age() < c.minAge {
		c.minAge = a.age()
	}
	c.behind, c.known, c.firstLate = a.age(), true, arrival{}
	return true
}

// addLate tracks a late record, and reports whether such records arrive at the pace at which they were written.
func (c *clock) addLate(a arrival) (isSteady bool) {
	span, drift := a.read.Sub(c.firstLate.read), (a.age() - c.firstLate.age()).Abs()
	if c.firstLate.read.IsZero() || drift > deliveryJitter {
		c.firstLate = a
		return false
	}
	return span >= minSkewSpan && drift <= span/4
}

// watchControllers measures the skew between the controllers' clock and the local clock.
func (s *state) watchControllers(at image.Provenance) {
	if at.Polled() { // polls are timed by the local clock
		s.metadata.clock = clock{known: true}
	} else if p := &s.metadata.progress; p.Problem == nil && p.Lag() == 0 && at.AppendTime > 0 {
		s.metadata.clock.measure(arrival{time.UnixMilli(at.AppendTime), s.now})
	}
}

// watchCoordinator measures the skew between a coordinator's clock and the controllers' clock. written is the timestamp
// of one of the coordinator's records, in Unix milliseconds. The correction stays fixed while the skew is roughly
// unchanged, so that durations between records are exact.
func (s *state) watchCoordinator(l *groupLog, written int64) {
	a := arrival{time.UnixMilli(written), s.now}
	if !l.isCaughtUp() {
		l.clock.lastWritten = a.written
		return
	}
	if s.watchDelivery(l, a); !l.clock.measure(a) || !s.metadata.clock.known {
		return
	}
	behind := l.clock.behind - s.metadata.clock.behind
	switch {
	case behind.Abs() < clockSkewThreshold:
		l.behind = 0
	case (behind - l.behind).Abs() >= clockSkewThreshold:
		l.behind = behind.Truncate(time.Millisecond)
	}
	l.bumps.SetClock(l.behind.Milliseconds())
}
