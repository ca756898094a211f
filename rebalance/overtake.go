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
			b.seen, b.seenClock = now, e.past.Clock()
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

// setBack converts the bump's times from the coordinator's clock to the controllers' clock, so that they can be compared
// with the metadata log. The bump is assumed to have happened when it was first seen, but no later than latest, in Unix
// milliseconds. Evidence keeps the timestamps of its records.
func (b *bump) setBack(latest int64) {
	back := max(0, b.time-min(b.seenClock, latest))
	shift := func(times ...*int64) {
		for _, t := range times {
			if *t != 0 { // 0 means that the time is unknown
				*t = max(1, *t-back)
			}
		}
	}
	b.time -= back
	shift(&b.Subscribed, &b.OtherRelease)
	for _, list := range [][]departed{b.Departures, b.Silent} {
		for i := range list {
			shift(&list[i].Alive, &list[i].Since, &list[i].Committed)
		}
	}
	if b.Classic != nil {
		shift(&b.Classic.Since, &b.Classic.Time)
	}
	if b.Polled != nil {
		b.Polled.Notice += back // it is subtracted from a time in the evidence
	}
	if b.Hash != nil { // a hash identifies its metadata, so these times only have to bound the search
		b.Hash.Q.Time, b.Hash.Was.Time = min(b.Hash.Q.Time, latest), min(b.Hash.Was.Time, latest)
	}
}
