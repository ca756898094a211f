package rebalance

import "slices"

// Minute is the time that a Tally is of, in milliseconds.
const Minute = 60_000

// Tally is what stays of the rebalances of a group in a minute, once there are too many to keep them whole.
// It must not be written to.
type Tally struct {
	Group string `cbor:"Group"`
	// At is when the minute begins, in milliseconds since 1970.
	At     int64   `cbor:"At"`
	Counts []Count `cbor:"Counts"`
}

// Count is the rebalances whose deciding cause is of one kind.
type Count struct {
	Kind       Kind `cbor:"Kind"`
	Rebalances int  `cbor:"Rebalances"`
	// Unread is the sum of their Unread.
	Unread int64 `cbor:"Unread"`
}

// Kind is that of the deciding cause, Unknown while there is none.
func (r *Rebalance) Kind() Kind {
	if len(r.Causes) == 0 {
		return Unknown
	}
	return r.Causes[0].Kind
}

// Unread is for how many milliseconds its worst partition was not read.
func (r *Rebalance) Unread() int64 { return CostOf(PausesOf(r)).Longest }

// count adds a rebalance that is dropped to the tally of its minute. A group drops its oldest one first, so
// only its newest tally can change, and no other takes memory. A log that is read again gives the same
// tallies, which replace the former ones: nothing is counted twice.
func (e *Explainer) count(t *track, r *Rebalance) {
	if e.OnTally == nil {
		return
	}
	next := Tally{Group: r.Group, At: r.StartedAt - r.StartedAt%Minute}
	if last := t.Tally; last != nil && last.At >= next.At { // the clock of a new coordinator may be behind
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
