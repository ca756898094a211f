package rebalance

import (
	"container/heap"
	"time"
)

// patience is how long a bump waits for the metadata log, by the reader's clock. Clocks that
// are set right are never so far apart.
const patience = time.Minute

// Overtake is for who follows the metadata log at its end, and is called now and then with the
// time. It settles what was read a minute ago and still waits: the coordinator's clock is ahead
// of those of the controllers, by hours maybe. Whatever the coordinator knew is here by now.
func (e *Explainer) Overtake(now time.Time) {
	late := false
	for _, b := range e.waiting {
		if b.seen.IsZero() {
			b.seen = now
		}
		if now.Sub(b.seen) >= patience && !e.passed(b.time) {
			b.setBack(e.past.Clock() - Skew - 1)
			late = true
		}
	}
	if late {
		heap.Init(&e.waiting)
		e.settle()
	}
}

// setBack judges the bump by an earlier time than its record has.
func (b *bump) setBack(time int64) {
	back := max(0, b.time-time)
	b.time -= back
	for i := range b.Departures { // their times are of the same clock
		d := &b.Departures[i]
		d.Alive, d.Since, d.Committed = max(0, d.Alive-back), max(0, d.Since-back), max(0, d.Committed-back)
	}
	if b.Hash != nil {
		b.Hash.Q.Time, b.Hash.Was.Time = min(b.Hash.Q.Time, time), min(b.Hash.Was.Time, time)
	}
}
