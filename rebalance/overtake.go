package rebalance

import (
	"container/heap"
	"time"
)

// maxMetadataWait is how long an epoch bump waits for the metadata log to reach the bump's timestamp, measured by the
// local clock. Correctly set clocks never differ by this much.
const maxMetadataWait = time.Minute

// Overtake finalizes the causes of epoch bumps that have waited over a minute for the metadata log. Such a wait occurs
// when the coordinator's clock is ahead of the controllers' clock, possibly by hours. After a minute, all metadata that
// the coordinator saw has been read. Call Overtake periodically once the metadata log is caught up.
func (e *Explainer) Overtake(now time.Time) {
	late := false
	for _, b := range e.waiting {
		if b.seen.IsZero() {
			b.seen = now
		}
		if now.Sub(b.seen) >= maxMetadataWait && !e.passed(b.time) {
			b.setBack(e.past.Clock() - Skew - 1)
			late = true
		}
	}
	if late {
		heap.Init(&e.waiting)
		e.settle()
	}
}

// setBack moves the bump's time back to the given time, in Unix milliseconds, so that the bump is evaluated as if its
// record had been written then.
func (b *bump) setBack(time int64) {
	back := max(0, b.time-time)
	b.time -= back
	for i := range b.Departures { // these times come from the same clock
		d := &b.Departures[i]
		d.Alive, d.Since, d.Committed = max(0, d.Alive-back), max(0, d.Since-back), max(0, d.Committed-back)
	}
	if b.Hash != nil {
		b.Hash.Q.Time, b.Hash.Was.Time = min(b.Hash.Q.Time, time), min(b.Hash.Was.Time, time)
	}
}
