package rebalance

import "slices"

// Minute is the period covered by a Tally, in milliseconds.
const Minute = 60_000

// Tally summarizes one minute of a group's rebalances when the group has too many rebalances to retain in full. A Tally
// must not be modified.
type Tally struct {
	Group string `cbor:"Group"`
	// At is the start of the minute, in Unix milliseconds.
	At     int64   `cbor:"At"`
	Counts []Count `cbor:"Counts"`
}

// Count summarizes the rebalances in a Tally whose primary causes have the same Kind.
type Count struct {
	Kind       Kind `cbor:"Kind"`
	Rebalances int  `cbor:"Rebalances"`
	// Unread is the sum of Rebalance.Unread over those rebalances.
	Unread int64 `cbor:"Unread"`
}

// Kind returns the Kind of the rebalance's primary cause, or Unknown if there is no cause yet.
func (r *Rebalance) Kind() Kind {
	if len(r.Causes) == 0 {
		return Unknown
	}
	return r.Causes[0].Kind
}

// Unread returns the longest total time, in milliseconds, for which any one partition was not consumed during the
// rebalance.
func (r *Rebalance) Unread() int64 { return CostOf(PausesOf(r)).Longest }

// count adds a dropped rebalance to the tally for the minute in which the rebalance started. A group's oldest rebalance
// is dropped first, so only the group's newest tally can change, and only that tally is kept in memory. Re-reading a
// log produces the same tallies, which replace the earlier tallies, so nothing is counted twice.
func (e *Explainer) count(t *track, r *Rebalance) {
	if e.OnTally == nil {
		return
	}
	next := Tally{Group: r.Group, At: r.StartedAt - r.StartedAt%Minute}
	if last := t.Tally; last != nil && last.At >= next.At { // a new coordinator's clock may be behind
		next.At, next.Counts = last.At, slices.Clone(last.Counts)
	}
	at := slices.IndexFunc(next.Counts, func(c Count) bool { return c.Kind == r.Kind() })
	if at < 0 {
		at, next.Counts = len(next.Counts), append(next.Counts, Count{Kind: r.Kind()})
	}
	next.Counts[at].Rebalances++
	next.Counts[at].Unread += r.Unread()
	t.Tally = &next
	e.OnTally(t.Tally)
}
